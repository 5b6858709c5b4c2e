using System.Text.RegularExpressions;
using Tenet.CommandLine;
using Tenet.Hosting.Settings;
using Tenet.Protocol.Versions;

namespace Tenet.App.Checking;

/// <summary><c>tenet check-settings</c>. <c>tenetctl migrate</c> reads its lines and its exit code (docs/migration.md).</summary>
internal static partial class CheckCommand
{
    public const string Name = "check-settings";

    private const int WrongUsage = 2;
    private const int Blocked = 7;
    private const int CannotTell = 8;

    private const string Files = "Each is a systemd unit, an environment file, a Kubernetes manifest, a configuration file, or /proc/<pid> of a running etcd.";

    public static Command Create() => new($"{Name} <file>...", "Says whether Tenet takes the settings of an etcd. Nothing is started")
    {
        Group = CommandGroups.Migration,
        Description = $"""
            Says whether Tenet takes the settings in these files. Nothing is started.
            {Files}

            The exit code is 0 if it takes them, {Blocked} if something stands in the way, and {CannotTell} if it cannot tell.
            """,
        Example = $"tenet {Name} /lib/systemd/system/etcd.service",
        Run = static invocation => Task.FromResult(Run([.. invocation.Arguments], Console.Out)),
    };

    public static int Run(string[] paths, TextWriter output)
    {
        if (paths.Length == 0 || paths.Any(static path => path is "" or ['-', ..]))
        {
            output.WriteLine($"Usage: tenet {Name} <file>...\n{Files}");
            return WrongUsage;
        }

        Remarks[] all = [.. paths.Select(Check)];
        foreach (string line in all.SelectMany(static remarks => remarks.Lines()))
            output.WriteLine(line);
        if (all.Any(static remarks => remarks.HasObstacle))
            return Blocked;
        return all.Any(static remarks => remarks.HasUnknown) ? CannotTell : ExitCode.Success;
    }

    private static Remarks Check(string path)
    {
        Remarks remarks = new(path);
        try
        {
            foreach (MemberStart start in StartsOf(path, remarks))
                new StartReview(start, remarks).Run();
        }
        catch (Exception unreadable) when (unreadable is FlagsRefusedException or IOException or UnauthorizedAccessException or FormatException)
        {
            remarks.Unknown(unreadable.Message);
        }

        return remarks;
    }

    private static List<MemberStart> StartsOf(string path, Remarks remarks)
    {
        if (File.Exists(Path.Combine(path, "cmdline")))
            return [OfProcess(path, remarks)];
        string text = SettingsFile.Read(path);
        string first = text.Split('\n', StringSplitOptions.TrimEntries).FirstOrDefault(static line => line is [not ('#' or ';'), ..]) ?? "";
        if (first.Length == 0)
            throw new FormatException("it has no settings. Give the unit or the manifest that starts etcd");
        if (first is "[Unit]" or "[Service]" or "[Install]")
            return [new SystemdUnit(path, remarks).Read()];
        if (EnvironmentFile.IsAssignment(first))
            return [OfVariables(text)];
        if (ApiVersion().IsMatch(text))
            return new Manifest(text, remarks).Read();
        return [new(["etcd", "--config-file", path], []) { ReadFile = _ => text }];
    }

    /// <summary>Debian's unit passes DAEMON_ARGS as flags.</summary>
    private static MemberStart OfVariables(string text)
    {
        Dictionary<string, string> variables = EnvironmentFile.Parse(text, isForShell: true);
        return new(["etcd", .. UnitWords.Split(variables.GetValueOrDefault("DAEMON_ARGS", ""))], variables);
    }

    private static MemberStart OfProcess(string directory, Remarks remarks)
    {
        string program = Path.Combine(directory, "exe");
        remarks.KnowsProgram = File.Exists(program);
        if (remarks.KnowsProgram && EtcdProgram.IsTooOld(program))
            remarks.Obstacle($"this etcd is too old. {OldestEtcd.Advice}");
        Dictionary<string, string> variables = [];
        EnvironmentFile.Assign(variables, Words("environ"));
        return new(Words("cmdline"), variables) { ReadFile = path => SettingsFile.Read(Path.Join(directory, Path.IsPathRooted(path) ? "root" : "cwd", path)) };

        string[] Words(string name) => File.ReadAllText(Path.Combine(directory, name)).Split('\0')[..^1];
    }

    [GeneratedRegex("^ *apiVersion *:|\"apiVersion\" *:", RegexOptions.Multiline)]
    private static partial Regex ApiVersion();
}
