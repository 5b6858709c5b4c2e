using System.Text.Encodings.Web;
using System.Text.Json;
using Tenet.CommandLine;
using Tenet.Foundation.Text;
using Tenet.Hosting.Settings;
using Tenet.Server.Features.Pki;
using FlagKind = Tenet.Hosting.Settings.FlagKind;

namespace Tenet.App.Setup;

/// <summary>Writes the text of an ordinary configuration file.</summary>
internal static class ConfigurationWriter
{
    /// <exception cref="CommandException">A value does not fit its flag.</exception>
    public static string Text(IReadOnlyDictionary<string, string> settings, string pki)
    {
        string InPki(string name) => Quoted(Path.Combine(pki, name));
        bool hasArchive = settings.GetValueOrDefault("backup-url") is { Length: > 0 };
        return $"""
            # The settings of this member; `tenet --help` lists all. Restart the member after a change.
            {string.Join('\n', settings.Select(static setting => $"{setting.Key}: {ValueOf(setting.Key, setting.Value)}"))}
            {(hasArchive ? $"backup-key-file: {InPki(MachineLayout.ArchiveKeys)}" : "# backup-url: s3://BUCKET/PREFIX")}

            # The member renews the files in this directory.
            pki-dir: {Quoted(pki)}
            client-transport-security:
              cert-file: {InPki(MachineLayout.ServerCertificate)}
              key-file: {InPki(MachineLayout.MemberKey)}
              trusted-ca-file: {InPki(MachineLayout.Ca)}
              client-cert-auth: true
            peer-transport-security:
              cert-file: {InPki(MachineLayout.PeerCertificate)}
              key-file: {InPki(MachineLayout.MemberKey)}
              trusted-ca-file: {InPki(MachineLayout.Ca)}
              client-cert-auth: true
              # Only members have this name, so they may call from any address.
              allowed-cn: [{Quoted(ClusterCa.PeerName)}]
              skip-client-san-verification: true

            """;
    }

    public static string ValueOf(string name, string value)
    {
        Hosting.Settings.Flag flag = FlagTable.Find(name)!;
        // An older version must be able to read the file.
        if (flag.Kind == FlagKind.Duration || flag is { Kind: FlagKind.Text, Unit: not null })
            value = DurationText.WithoutDays(value);
        if (new FlagValues().Set(flag, value) is { } problem)
            throw new CommandException(ExitCode.BadArguments, $"invalid value {Quoted(value)} for --{name}: {problem}");
        return flag.Kind is FlagKind.Switch or FlagKind.Integer or FlagKind.Unsigned ? value : Quoted(value);
    }

    public static string Quoted(string text) => $"\"{JsonEncodedText.Encode(text, JavaScriptEncoder.UnsafeRelaxedJsonEscaping)}\"";
}
