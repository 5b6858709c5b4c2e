using System.Collections;
using System.Diagnostics;
using System.Globalization;
using System.Text;
using Tenet.CommandLine;
using Tenet.Foundation.Files;
using Tenet.Server;

namespace Tenet.App.Setup;

/// <summary>The package's <c>tenet.service</c>.</summary>
internal sealed class SystemdService(ServiceAccount account)
{
    private const string Unit = "tenet.service";
    private const string DropIn = $"/etc/systemd/system/{Unit}.d/cluster.conf";
    private const string Credentials = $"{MachineLayout.SystemDirectory}/aws.env";

    public ServiceAccount Account => account;

    /// <summary>True if the member has ended, although it was started.</summary>
    public static bool HasEnded => Property("SubState") is "dead" or "failed" or "auto-restart" && Property("Job") is "" or "0";

    private static bool IsBooted => OperatingSystem.IsLinux() && Directory.Exists("/run/systemd/system");

    /// <returns>Null if the member in this directory is not to run as the service.</returns>
    public static SystemdService? For(string directory)
    {
        if (directory != MachineLayout.SystemDirectory || !IsBooted || !Environment.IsPrivilegedProcess || Property("LoadState") != "loaded")
            return null;
        string user = Property("User") is { Length: > 0 } named ? named : "root";
        uint Id(string kind) => uint.Parse(Run("id", kind, user), CultureInfo.InvariantCulture);
        return new SystemdService(new ServiceAccount(Id("-u"), Id("-g")));
    }

    /// <summary>Points the unit at the configuration, and lets it write where that says.</summary>
    /// <param name="configuration">The file.</param>
    /// <param name="needed">The directories without which the member must not start.</param>
    /// <param name="optional">Those without which it still serves, such as the archive's.</param>
    public static void Configure(string configuration, IReadOnlyList<string> needed, IEnumerable<string> optional)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(DropIn)!);
        File.WriteAllText(DropIn, $"""
            # Written by tenet init and tenet join. Put your own settings into another file: systemctl edit tenet
            [Unit]
            After=remote-fs.target
            RequiresMountsFor={Words(needed)}

            [Service]
            Environment=ETCD_CONFIG_FILE={configuration}
            EnvironmentFile=-{Credentials}
            ReadWritePaths={Words([.. needed, .. optional.Select(static path => "-" + path)])}

            """);
        Run("systemctl", "daemon-reload");
        Run("systemctl", "enable", "--quiet", Unit);

        // The service must not start without these after a power cut. It would found a cluster of its own.
        Run("sync", "--file-system", DropIn);
    }

    /// <summary>Gives the service the variables with which this command has reached S3.</summary>
    public static void KeepCredentials()
    {
        string lines = string.Concat(Environment.GetEnvironmentVariables()
            .Cast<DictionaryEntry>()
            .Where(static variable => ((string)variable.Key).StartsWith("AWS_", StringComparison.Ordinal))
            .Select(static variable => $"{variable.Key}={Quoted((string?)variable.Value ?? "")}\n"));
        if (lines.Length > 0)
            WholeFile.Write(OsFileSystem.Instance, Credentials, Encoding.UTF8.GetBytes(lines));
    }

    public static void Start() => Run("systemctl", "start", "--no-block", Unit);

    public static void Stop() => Run("systemctl", "stop", Unit);

    public static string LastLines() => Run("journalctl", "--unit", Unit, "--lines=8", "--output=cat", "--no-pager");

    private static string Words(IEnumerable<string> paths) => string.Join(' ', paths.Select(static path => path.Any(char.IsControl)
        ? throw new IOException("a path of the service has a control character")
        : Quoted(path).Replace("%", "%%", StringComparison.Ordinal)));

    private static string Quoted(string text) => $"\"{text.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)}\"";

    private static string Property(string name) => Run("systemctl", "show", "--value", $"--property={name}", Unit);

    private static string Run(string program, params string[] arguments)
    {
        try
        {
            using Process process = Process.Start(new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true })!;
            string output = process.StandardOutput.ReadToEnd();
            process.WaitForExit();
            return process.ExitCode == 0 ? output.Trim() : throw new IOException($"'{program} {string.Join(' ', arguments)}' has failed");
        }
        catch (System.ComponentModel.Win32Exception missing)
        {
            throw new IOException(missing.Message, missing);
        }
    }
}
