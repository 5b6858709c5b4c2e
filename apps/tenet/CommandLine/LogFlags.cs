using Tenet.App.Logging;
using Tenet.Foundation.Logging;
using Tenet.Hosting.LogFiles;
using Tenet.Hosting.Settings;

namespace Tenet.App.CommandLine;

/// <summary>Converts flags to the settings of the log, with etcd's checks.</summary>
internal static class LogFlags
{
    /// <summary>The checks of single flags. Each throws if its flag is invalid.</summary>
    public static readonly Action<FlagValues>[] Checks =
    [
        CheckLogger, static flags => Outputs(flags), static flags => Level(flags), static flags => Format(flags), static flags => Rotation(flags),
    ];

    /// <summary>Gets the settings.</summary>
    /// <exception cref="FlagsRefusedException">A flag is invalid.</exception>
    public static LogSettings Settings(FlagValues flags)
    {
        CheckLogger(flags);
        return new(Level(flags), Format(flags), flags.IsGiven("log-format"), Outputs(flags)) { Rotation = Rotation(flags) };
    }

    private static void CheckLogger(FlagValues flags)
    {
        if (flags.Text("logger") is not "zap" and var logger)
            throw new FlagsRefusedException($"unknown logger option \"{logger}\"");
    }

    private static LogLevel Level(FlagValues flags) =>
        LogSettings.FindLevel(flags.Text("log-level")) ?? throw new FlagsRefusedException($"unrecognized level: \"{flags.Text("log-level")}\"");

    private static LogFormat Format(FlagValues flags) => flags.Text("log-format") switch
    {
        "json" => LogFormat.Json,
        "console" => LogFormat.Console,
        var other => throw new FlagsRefusedException($"unknown log format: \"{other}\", supported values json, console"),
    };

    private static string[] Outputs(FlagValues flags)
    {
        string[] outputs = Split(flags);
        if (outputs.Contains("default") && outputs.Length > 1)
            throw new FlagsRefusedException("multi logoutput for \"default\" is not supported yet");
        if (outputs.Contains("systemd/journal") && outputs.Length > 1)
            throw new FlagsRefusedException(
                $"running with systemd/journal but other '--log-outputs' values ({GoList(outputs)}) are configured with 'default'; override 'default' value with something else");
        return outputs.Contains("") ? throw new FlagsRefusedException("--log-outputs must not contain empty outputs") : outputs;
    }

    private static string[] Split(FlagValues flags) => [.. flags.Text("log-outputs").Split(',').Distinct()];

    private static LogRotation? Rotation(FlagValues flags)
    {
        if (!flags.Switch("enable-log-rotation"))
            return null;
        string[] outputs = Split(flags);
        int files = outputs.Count(static output => output is not ("default" or "stderr" or "stdout" or "systemd/journal"));
        return files > 1 || (files == 0 && outputs.Length == 1)
            ? throw new FlagsRefusedException("--log-outputs requires a single file path when --log-rotate-config-json is defined")
            : LogRotation.Parse(flags.Text("log-rotation-config-json"));
    }

    private static string GoList(string[] texts) => $"[{string.Join(' ', texts.Order(StringComparer.Ordinal).Select(static text => $"\"{text}\""))}]";
}
