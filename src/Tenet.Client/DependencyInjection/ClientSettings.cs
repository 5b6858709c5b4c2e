using System.Data.Common;
using System.Globalization;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Tenet.Client.Connections;
using Tenet.Foundation.Text;

namespace Tenet.Client;

/// <summary>Reads the options of a client from a configuration, without reflection. An invalid setting is recorded as a problem with its key.</summary>
internal static class ClientSettings
{
    private static readonly Dictionary<string, Action<TenetClientOptions, string>> s_settings = new(StringComparer.OrdinalIgnoreCase)
    {
        [nameof(TenetClientOptions.Endpoints)] = static (options, value) => options.Endpoints = Listed(value),
        [nameof(TenetClientOptions.ConnectionFile)] = static (options, value) => options.ConnectionFile = value,
        [nameof(TenetClientOptions.User)] = static (options, value) => options.User = value,
        [nameof(TenetClientOptions.Password)] = static (options, value) => options.Password = value,
        [nameof(TenetClientOptions.Token)] = static (options, value) => options.Token = value,
        [nameof(TenetClientOptions.CertFile)] = static (options, value) => options.CertFile = value,
        [nameof(TenetClientOptions.KeyFile)] = static (options, value) => options.KeyFile = value,
        [nameof(TenetClientOptions.TrustedCaFile)] = static (options, value) => options.TrustedCaFile = value,
        [nameof(TenetClientOptions.ServerName)] = static (options, value) => options.ServerName = value,
        [nameof(TenetClientOptions.DialTimeout)] = static (options, value) => options.DialTimeout = Time(value),
        [nameof(TenetClientOptions.CallTimeout)] = static (options, value) => options.CallTimeout = Time(value),
        [nameof(TenetClientOptions.KeepAliveTime)] = static (options, value) => options.KeepAliveTime = Time(value),
        [nameof(TenetClientOptions.KeepAliveTimeout)] = static (options, value) => options.KeepAliveTimeout = Time(value),
        [nameof(TenetClientOptions.KeepAliveWithoutCalls)] = static (options, value) => options.KeepAliveWithoutCalls = bool.Parse(value),
        [nameof(TenetClientOptions.InlineContinuations)] = static (options, value) => options.InlineContinuations = bool.Parse(value),
        [nameof(TenetClientOptions.SendBytesMax)] = static (options, value) => options.SendBytesMax = int.Parse(value, CultureInfo.InvariantCulture),
        [nameof(TenetClientOptions.ReceiveBytesMax)] = static (options, value) => options.ReceiveBytesMax = int.Parse(value, CultureInfo.InvariantCulture),
        [nameof(TenetClientOptions.DiscoverySrv)] = static (options, value) => options.DiscoverySrv = value,
        [nameof(TenetClientOptions.DiscoverySrvName)] = static (options, value) => options.DiscoverySrvName = value,
        [nameof(TenetClientOptions.AutoSyncInterval)] = static (options, value) => options.AutoSyncInterval = Time(value),
        [nameof(TenetClientOptions.Prefix)] = static (options, value) => options.Prefix = value,
        [nameof(TenetClientOptions.HealthFailureStatus)] = static (options, value) => options.HealthFailureStatus = Status(value),
    };

    /// <summary>Reads the connection string of this name, and then the section <c>Tenet:Client:NAME</c>, which takes precedence.</summary>
    public static void Read(TenetClientOptions options, IConfiguration configuration, string name)
    {
        string connection = $"ConnectionStrings:{name}";
        IConfigurationSection section = configuration.GetSection($"Tenet:Client:{name}");
        if (configuration[connection] is { Length: > 0 } text)
            ReadConnectionString(options, text, connection);
        foreach (IConfigurationSection setting in section.GetChildren())
            Set(options, setting.Key, setting.Value ?? string.Join(',', setting.GetChildren().Select(static item => item.Value)), setting.Path);
        options.Section = section.Path;
        options.EndpointsAreIn = $"{connection} or {section.Path}:{nameof(TenetClientOptions.Endpoints)}";
    }

    /// <summary>Reads connection strings, each of which may be a single endpoint.</summary>
    public static TenetClientOptions Parse(IEnumerable<string> texts)
    {
        TenetClientOptions options = new();
        List<string> endpoints = [];
        foreach (string text in texts)
        {
            options.Endpoints = [];
            ReadConnectionString(options, text, "the connection string");
            endpoints.AddRange(options.Endpoints);
        }

        options.Endpoints = endpoints;
        return options;
    }

    /// <summary>Endpoints with commas between them, the path of a <c>connection.json</c>, or <c>Endpoints=…;User=…</c> with any of the settings.</summary>
    private static void ReadConnectionString(TenetClientOptions options, string text, string path)
    {
        if (!text.Contains('=', StringComparison.Ordinal) && !text.Contains("://", StringComparison.Ordinal) && text.EndsWith(ConnectionFile.Name, StringComparison.Ordinal))
        {
            options.ConnectionFile = text;
            return;
        }

        if (!text.Contains('=', StringComparison.Ordinal) || text.StartsWith("unix", StringComparison.Ordinal))
        {
            options.Endpoints = Listed(text);
            return;
        }

        DbConnectionStringBuilder parts = [];
        try
        {
            parts.ConnectionString = text;
        }
        catch (ArgumentException)
        {
            // The exception's text would repeat a part of the string, which may be a password.
            options.ConfigurationProblems.Add($"{path} is neither a list of endpoints nor of the form Endpoints=HOST:PORT,…;User=…");
            return;
        }

        foreach (string key in parts.Keys)
            Set(options, key, (string)parts[key], $"{path}, {key}");
    }

    private static void Set(TenetClientOptions options, string key, string value, string path)
    {
        if (!s_settings.TryGetValue(key, out Action<TenetClientOptions, string>? set))
        {
            options.ConfigurationProblems.Add($"{path}: there is no such setting; there are {string.Join(", ", s_settings.Keys)}");
            return;
        }

        try
        {
            set(options, value);
        }
        catch (Exception exception) when (exception is FormatException or OverflowException)
        {
            options.ConfigurationProblems.Add($"{path}: {exception.Message}");
        }
    }

    /// <summary>Splits a comma-separated value into a list that the program can modify.</summary>
    private static List<string> Listed(string value) => [.. value.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)];

    private static HealthStatus Status(string value) => Enum.TryParse(value, ignoreCase: true, out HealthStatus status) && Enum.IsDefined(status)
        ? status
        : throw new FormatException($"'{value}' is not Unhealthy, Degraded or Healthy");

    private static TimeSpan Time(string value)
    {
        if (DurationText.TryParse(value, out TimeSpan time, out _))
            return time;
        if (!TimeSpan.TryParse(value, CultureInfo.InvariantCulture, out time))
            throw new FormatException($"'{value}' is not a time such as 00:00:10");

        // .NET reads a bare number as days.
        if (time != TimeSpan.Zero && !value.Contains(':', StringComparison.Ordinal))
            throw new FormatException($"'{value}' has no unit; write hours, minutes and seconds, such as 00:00:10");
        return time;
    }
}
