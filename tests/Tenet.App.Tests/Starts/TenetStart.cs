using System.Buffers;
using System.Text;
using Tenet.App.CommandLine;
using Tenet.App.Logging;
using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Hosting;
using Tenet.Hosting.Settings;

namespace Tenet.App.Tests.Starts;

/// <summary>What Tenet makes of a case: the same reading as at a start, in this process, up to the line that tells the settings.</summary>
internal static class TenetStart
{
    public static (string Answer, SortedDictionary<string, string>? Fields) Read(StartCase start)
    {
        string directory = Directory.CreateTempSubdirectory("tenet-start-").FullName;
        try
        {
            (List<string> arguments, Dictionary<string, string> variables) = start.Prepare(directory);
            FlagValues flags = new();
            ParsedArguments parsed = FlagParser.Parse(arguments, flags);
            if (parsed.Problem is not null || parsed.Rest.Count > 0 || flags.IsGiven("help"))
                return (StartCase.Refused, null);
            string file = flags.Text("config-file") is { Length: > 0 } given ? given : variables.GetValueOrDefault("ETCD_CONFIG_FILE", "");
            if (file.Length > 0)
                ConfigurationFile.Read(Path.Combine(directory, file), flags = new FlagValues { AreFromFile = true });
            else if (EnvironmentVariables.Apply(variables, flags, NoLog.Instance) is not null)
                return (StartCase.Refused, null);
            LogSettings log = Configuration.Log(flags);
            TenetOptions options = Configuration.Options(flags, static () => null);
            if (log.Level > LogLevel.Info || !log.Outputs.Any(static output => output is "default" or "stderr" or "stdout"))
                return (StartCase.StartsQuietly, null);
            SettingsLine line = new();
            StartLines.Announce(options, OsFileSystem.Instance, null, line);
            SortedDictionary<string, string> fields = StartFields.Of(line.Text);
            // etcd logs this value, and Tenet hides it.
            if (fields["initial-cluster-token"] == StartFields.Text(ShownSettings.Hidden))
                fields["initial-cluster-token"] = StartFields.Text(options.Member.InitialClusterToken);
            return ("", fields);
        }
        catch (FlagsRefusedException)
        {
            return (StartCase.Refused, null);
        }
        finally
        {
            Directory.Delete(directory, recursive: true);
        }
    }

    /// <summary>Keeps the last line as the log would have it.</summary>
    private sealed class SettingsLine : ILog
    {
        public string Text { get; private set; } = "";

        public bool IsEnabled(LogLevel level) => true;

        public void Write(LogLevel level, string? logger, string message, ReadOnlySpan<LogField> fields)
        {
            ArrayBufferWriter<byte> line = new();
            LogLine.Write(line, LogFormat.Json, default, level, logger, "", message, fields);
            Text = Encoding.UTF8.GetString(line.WrittenSpan);
        }
    }
}
