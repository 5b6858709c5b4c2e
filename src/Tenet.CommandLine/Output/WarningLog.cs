using System.Globalization;

namespace Tenet.CommandLine;

/// <summary>Writes log lines of a tool as JSON to standard error, in the format of etcd's tools.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class WarningLog(OutputWriter output, string logger = "")
{
    /// <summary>Writes a line.</summary>
    public void Write(string level, string message, params ReadOnlySpan<(string Name, string Value)> fields)
    {
        GoJsonWriter json = Begin(level, message);
        foreach ((string name, string value) in fields)
            json.Name(name).Text(value);
        End(json);
    }

    /// <summary>Writes a line about an attempt of a call.</summary>
    public void WriteAttempt(string level, string message, int attempt, string error) =>
        End(Begin(level, message).Name("attempt").Number((long)attempt).Name("error").Text(error));

    private GoJsonWriter Begin(string level, string message)
    {
        GoJsonWriter json = new GoJsonWriter().BeginObject();
        json.Name("level").Text(level);
        json.Name("ts").Text(DateTime.UtcNow.ToString("yyyy-MM-dd'T'HH:mm:ss.ffffff'Z'", CultureInfo.InvariantCulture));
        if (logger.Length > 0)
            json.Name("logger").Text(logger);
        return json.Name("msg").Text(message);
    }

    private void End(GoJsonWriter json)
    {
        output.Line(json.EndObject().ToString());
        output.Flush();
    }
}
