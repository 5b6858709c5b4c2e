using System.Text.Encodings.Web;

namespace Tenet.Rpc.Http;

/// <summary>The response body of <c>/health</c>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class HealthText
{
    /// <summary>The JSON text; <paramref name="reason"/> is null if all is well.</summary>
    public static string Of(string? reason) => $"{{\"health\":\"{(reason is null ? "true" : "false")}\",\"reason\":{Quote(reason ?? "")}}}";

    /// <summary>A JSON string with as few escapes as Go writes.</summary>
    internal static string Quote(string text) => $"\"{JavaScriptEncoder.UnsafeRelaxedJsonEscaping.Encode(text)}\"";
}
