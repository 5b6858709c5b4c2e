using System.Collections;
using System.Text;
using System.Text.RegularExpressions;
using Tenet.App.Checking;
using Tenet.Archive;
using Tenet.CommandLine;
using Tenet.Foundation.Files;
using Tenet.Foundation.Net;
using Tenet.Foundation.Processes;

namespace Tenet.App.Setup;

/// <summary>
/// The variables with which the service reaches S3 or Azure: credentials, web proxies and CAs. Those of the command rank above the saved ones, and an empty one
/// drops the saved one. Members never reach each other through a proxy, whatever is saved here.
/// </summary>
internal static partial class ServiceVariables
{
    public const string FileName = "aws.env";
    public const string FilePath = $"{MachineLayout.SystemDirectory}/{FileName}";

    private const string KeyId = "AWS_ACCESS_KEY_ID";

    private static readonly string[] OfSession = ["AWS_SESSION_TOKEN", "AWS_CREDENTIAL_EXPIRATION"];
    private static readonly string[] OfLogin = [KeyId, "AWS_SECRET_ACCESS_KEY", .. OfSession];
    private static readonly string[] Proxies = ["HTTPS_PROXY", "HTTP_PROXY", "ALL_PROXY", "NO_PROXY"];

    /// <summary>The copy that the service gets of a CA file that it could not read.</summary>
    private static readonly Dictionary<string, string> CaCopies = new() { ["AWS_CA_BUNDLE"] = "aws-ca.pem", ["SSL_CERT_FILE"] = "system-ca.pem" };

    /// <summary>What the command was started with. It is read before <see cref="Load"/> changes anything.</summary>
    private static readonly Dictionary<string, string> Given = ReadGiven();

    /// <summary>The certificates of the CA files that need a copy, by their variables. They are read while the command is root.</summary>
    private static readonly Dictionary<string, string> Certificates = [];

    public static IEnumerable<string> FileNames => CaCopies.Values.Prepend(FileName);

    /// <summary>Follows only the command's own proxy variables. The saved ones are for the archive, and may not lead to other machines.</summary>
    public static Outgoing OfCommand => new(new WebProxies(Given.GetValueOrDefault));

    /// <summary>True if the command's credentials expire. They serve the command, and are not saved.</summary>
    public static bool HasSession => OfSession.Any(static name => Given.GetValueOrDefault(name, "") != "");

    /// <summary>The saved variables that name a place which the service cannot see.</summary>
    public static IEnumerable<string> OutOfSight => Saved.Where(static saved => SystemdService.GuardOf(saved.Value) is not null).Select(static saved => saved.Key);

    private static Dictionary<string, string> Saved => EnvironmentFile.Parse(TextOf(FilePath), isForShell: false);

    /// <summary>Gives this command the saved variables that it lacks.</summary>
    public static void Load()
    {
        foreach (string name in CaCopies.Keys.Where(static name => NeedsCopy(Given.GetValueOrDefault(name, ""))))
            Certificates[name] = string.Concat(Certificate().Matches(File.ReadAllText(Given[name])).Select(static found => found.Value + "\n"));
        foreach (string name in Given.Keys.Where(static name => Given[name] == ""))
            Set(name, null);
        foreach ((string name, string value) in Wanted(usesObjectStore: true).Where(static variable => !HasSession || !OfLogin.Contains(variable.Key)))
        {
            // Steps that run as the member's user need a copy too, and nothing is written beside the settings before the checks have passed.
            Set(name, Certificates.TryGetValue(name, out string? text) ? WriteCopy($"/run/tenet.{CaCopies[name]}", text) : value);
        }
    }

    /// <summary>The names of those that <see cref="Save"/> would change.</summary>
    public static string[] Changed(bool usesObjectStore)
    {
        (Dictionary<string, string> saved, Dictionary<string, string> wanted) = (Saved, Wanted(usesObjectStore));
        IEnumerable<string> renewed = Certificates.Where(copy => usesObjectStore && TextOf(CopyOf(copy.Key)) != copy.Value).Select(static copy => copy.Key);
        return [.. wanted.Except(saved).Concat(saved.Except(wanted)).Select(static variable => variable.Key).Union(renewed).Order(StringComparer.Ordinal)];
    }

    /// <param name="usesObjectStore">False for a member without an archive there, for which variables are only dropped.</param>
    public static void Save(bool usesObjectStore)
    {
        foreach ((string name, string text) in Certificates.Where(_ => usesObjectStore))
            WriteCopy(CopyOf(name), text);
        string lines = string.Concat(Wanted(usesObjectStore).Select(static variable => $"{variable.Key}={SystemdService.Quoted(variable.Value)}\n"));
        WholeFile.Write(OsFileSystem.Instance, FilePath, Encoding.UTF8.GetBytes(lines));
        foreach (string unused in CaCopies.Keys.Select(CopyOf).Except(Saved.Values))
            File.Delete(unused);
    }

    private static Dictionary<string, string> Wanted(bool usesObjectStore)
    {
        Dictionary<string, string> wanted = Saved;
        foreach ((string name, string value) in Given.Where(static given => !HasSession || !OfLogin.Contains(given.Key)))
        {
            // An earlier release may have saved a session's token, which belongs to its key.
            if (name == KeyId && usesObjectStore && value != wanted.GetValueOrDefault(KeyId))
                Array.ForEach(OfSession, token => wanted.Remove(token));

            // A saved credential of another kind could rank above the new one.
            if (AzureVariables.Credentials.Contains(name) && usesObjectStore && value != "")
                AzureVariables.Credentials.Except(Given.Keys).ToList().ForEach(other => wanted.Remove(other));
            if (value == "")
                wanted.Remove(name);
            else if (usesObjectStore)
                wanted[name] = Certificates.ContainsKey(name) ? CopyOf(name) : value;
        }

        return wanted;
    }

    /// <summary>Proxies are saved in upper case, which ranks above lower case. A saved one would otherwise hide a new one.</summary>
    private static Dictionary<string, string> ReadGiven()
    {
        Dictionary<string, string> all = Environment.GetEnvironmentVariables().Cast<DictionaryEntry>().ToDictionary(static one => (string)one.Key, static one => (string?)one.Value ?? "");
        foreach (string name in Proxies.Where(name => all.GetValueOrDefault(name, "") == "" && all.ContainsKey(name.ToLowerInvariant())))
            all[name] = all[name.ToLowerInvariant()];
        return all.Where(static one => IsOfStore(one.Key) || one.Key is "SSL_CERT_FILE" or "SSL_CERT_DIR" || Proxies.Contains(one.Key)).ToDictionary();
    }

    private static bool IsOfStore(string name) => name.StartsWith("AWS_", StringComparison.Ordinal) || AzureVariables.All.Contains(name);

    /// <summary>A file that the service can read is used where it is, so its renewal counts.</summary>
    private static bool NeedsCopy(string path)
    {
        if (!File.Exists(path) || OperatingSystem.IsWindows())
            return false;
        if (File.ResolveLinkTarget(path, returnFinalTarget: true) is { } target && NeedsCopy(target.FullName))
            return true;
        bool isOpen = File.GetUnixFileMode(path).HasFlag(UnixFileMode.OtherRead);
        for (string? above = Path.GetDirectoryName(path); !string.IsNullOrEmpty(above); above = Path.GetDirectoryName(above))
            isOpen &= File.GetUnixFileMode(above).HasFlag(UnixFileMode.OtherExecute);
        return !isOpen || !Path.IsPathRooted(path) || SystemdService.GuardOf(path) is not null;
    }

    private static string CopyOf(string name) => Path.Combine(MachineLayout.SystemDirectory, CaCopies[name]);

    private static string WriteCopy(string path, string certificates)
    {
        using DurableFile copy = new(OsFileSystem.Instance, path);
        copy.Write(Encoding.UTF8.GetBytes(certificates));
        copy.SetMode(FilePermissions.Private | UnixFileMode.GroupRead | UnixFileMode.OtherRead);
        copy.Finish();
        return path;
    }

    private static string TextOf(string path) => File.Exists(path) ? File.ReadAllText(path) : "";

    /// <summary>OpenSSL reads the C library's variables, which .NET does not change.</summary>
    private static void Set(string name, string? value)
    {
        Environment.SetEnvironmentVariable(name, value);
        PosixProcess.SetNativeVariable(name, value);
    }

    /// <summary>The file may have a private key too, which is not copied.</summary>
    [GeneratedRegex("-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----")]
    private static partial Regex Certificate();
}
