namespace Tenet.Client.Calls;

/// <summary>Names and fixed values of request metadata (docs/spec/api.md, 3.4).</summary>
internal static class CallMetadata
{
    public const string ApiVersionName = "client-api-version";

    public const string ApiVersion = "3.7";

    public const string TokenName = "token";

    public static readonly string UserAgent = $"tenet-client/{Foundation.ProductVersion.Text}";

    /// <summary>Makes a member refuse the call, or end the stream, while it has no leader.</summary>
    public static KeyValuePair<string, string> RequireLeader { get; } = new("hasleader", "true");
}
