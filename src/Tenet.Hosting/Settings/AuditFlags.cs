using System.Text;
using Tenet.Hosting.LogFiles;
using Tenet.Server.Features.Audit;

namespace Tenet.Hosting.Settings;

/// <summary>Converts flags to the settings of the audit log.</summary>
internal static class AuditFlags
{
    private const string Target = "audit-log";
    private const string Reads = "audit-log-reads";
    private const string Strict = "audit-log-strict";
    private const string Rotation = "audit-log-rotation-config-json";

    /// <exception cref="FlagsRefusedException">A flag is invalid.</exception>
    public static void Check(FlagValues flags)
    {
        string target = flags.Text(Target);
        if (target.Length == 0 && (flags.Switch(Strict) || flags.Text(Reads).Length > 0))
            throw new FlagsRefusedException($"--{(flags.Switch(Strict) ? Strict : Reads)} needs --{Target}: without it nothing is recorded");
        if (target is "stderr" or "/dev/stderr" or "default" or "systemd/journal")
            throw new FlagsRefusedException($"--{Target} must be the path of a file, or stdout, and not {target}");
        if (target.Length > 0 && !IsStandardOutput(target) && flags.Text("log-outputs").Split(',').Any(output => output.Length > 0 && Path.GetFullPath(output) == Path.GetFullPath(target)))
            throw new FlagsRefusedException($"--{Target} and --log-outputs name the same file; give the audit log its own");
        _ = RotationOf(flags);
    }

    /// <summary>Opens the audit log's output; null if there is none.</summary>
    /// <exception cref="IOException">The file cannot be opened.</exception>
    public static AuditOptions? Open(FlagValues flags) => Read(flags, $"--{Target}")?.Opened();

    /// <summary>Gets settings whose output is opened when the member starts; null if there is no audit log.</summary>
    /// <param name="flags">The flags.</param>
    /// <param name="setting">What errors call the setting.</param>
    public static AuditOptions? Read(FlagValues flags, string setting)
    {
        if (flags.Text(Target) is not { Length: > 0 } target)
            return null;
        LogRotation rotation = RotationOf(flags);
        return AuditOptions.OpenedBy(() => IsStandardOutput(target) ? AuditOutputs.OpenStandard(setting) : AuditOutputs.OpenFile(setting, target, rotation)) with
        {
            ReadPrefixes = [.. flags.Text(Reads).Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries).Select(PrefixOf)],
        };
    }

    /// <summary>Kubernetes names it <c>-</c>. As a file, <c>/dev/stdout</c> would be renamed when it is full.</summary>
    private static bool IsStandardOutput(string target) => target is "stdout" or "-" or "/dev/stdout";

    private static byte[] PrefixOf(string text) => Encoding.UTF8.GetBytes(text.TrimEnd('*'));

    private static LogRotation RotationOf(FlagValues flags)
    {
        try
        {
            return LogRotation.Parse(flags.Text(Rotation));
        }
        catch (FlagsRefusedException refused)
        {
            throw new FlagsRefusedException($"--{Rotation}: {refused.Message}");
        }
    }
}
