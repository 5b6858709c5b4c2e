using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Text;

namespace Tenet.Archive;

/// <summary>A way to authorize the requests to the Blob service.</summary>
internal abstract class AzureCredential
{
    /// <summary>What no message may contain.</summary>
    public abstract string?[] Secrets { get; }

    /// <summary>The advice if the account does not accept the credential.</summary>
    public abstract string WhenUnknown { get; }

    /// <summary>The advice if the credential lacks a permission.</summary>
    public virtual string WhenForbidden => WhenUnknown;

    public abstract ValueTask AuthorizeAsync(HttpRequestMessage message, AzureRequest request, CancellationToken end);

    /// <summary>Drops what has authorized a refused message.</summary>
    /// <returns>True if the next attempt gets something else.</returns>
    public virtual bool Forget(HttpRequestMessage refused) => false;
}

/// <summary>Signs each request with the key of the account.</summary>
/// <param name="account">The account's name.</param>
/// <param name="key">The key.</param>
/// <param name="variable">Where it comes from.</param>
internal sealed class SharedKey(string account, byte[] key, string variable) : AzureCredential
{
    public override string?[] Secrets => [Convert.ToBase64String(key)];

    public override string WhenUnknown => $"Check that {variable} has a current key of the account {account}";

    [SuppressMessage("ApiDesign", "RS0030", Justification = "The store has required OpenSSL.")]
    public override ValueTask AuthorizeAsync(HttpRequestMessage message, AzureRequest request, CancellationToken end)
    {
        // The form is Azure's: the method, eleven standard headers, its own headers by name, the path, and the parameters by name.
        string length = request.Content is { Count: > 0 } content ? content.Count.ToString(CultureInfo.InvariantCulture) : "";
        IEnumerable<string> own = message.Headers.NonValidated.Where(static header => header.Key.StartsWith("x-ms-", StringComparison.Ordinal))
            .OrderBy(static header => header.Key, StringComparer.Ordinal).Select(static header => $"{header.Key}:{header.Value}");
        string[] lines =
        [
            message.Method.Method, "", "", length, "", "", "", "", "", "", "", $"{message.Headers.Range}",
            .. own,
            $"/{account}{message.RequestUri!.AbsolutePath}",
            .. request.Query.Select(static pair => $"{pair.Key}:{pair.Value}"),
        ];
        byte[] signature = HMACSHA256.HashData(key, Encoding.UTF8.GetBytes(string.Join('\n', lines)));
        message.Headers.Authorization = new AuthenticationHeaderValue("SharedKey", $"{account}:{Convert.ToBase64String(signature)}");
        return default;
    }
}

/// <summary>Adds a shared access signature to each URL.</summary>
/// <param name="text">The SAS. It may begin with a question mark, or with its URL.</param>
/// <param name="variable">Where it comes from.</param>
internal sealed class SharedAccess(string text, string variable) : AzureCredential
{
    private readonly string _query = text[(text.IndexOf('?', StringComparison.Ordinal) + 1)..];

    public bool IsSigned => Field("sig") is not null;

    /// <summary>When it ends; null if it does not say so, as with a stored access policy.</summary>
    public DateTimeOffset? Expiry => DateTimeOffset.TryParse(Decoded("se"), CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out DateTimeOffset end) ? end.ToUniversalTime() : null;

    public override string?[] Secrets => [Field("sig"), Decoded("sig")];

    /// <summary>Null unless it says that it has expired.</summary>
    public string? WhenExpired => Expiry < DateTimeOffset.UtcNow ? $"the SAS in {variable} has expired at {Decoded("se")}: make a new one" : null;

    public override string WhenUnknown => $"Check that the SAS in {variable} is for this container, and is still valid";

    public override string WhenForbidden => $"The SAS in {variable} must be for the container and its blobs. A reader needs the permissions rl, and a member rwdl";

    public override ValueTask AuthorizeAsync(HttpRequestMessage message, AzureRequest request, CancellationToken end)
    {
        message.RequestUri = new Uri($"{message.RequestUri!.AbsoluteUri}{(request.Query.Count > 0 ? '&' : '?')}{_query}");
        return default;
    }

    private string? Field(string name) => _query.Split('&').FirstOrDefault(pair => pair.StartsWith(name + "=", StringComparison.Ordinal))?[(name.Length + 1)..];

    private string? Decoded(string name) => Field(name) is { } field ? WebFailures.Line(Uri.UnescapeDataString(field)) : null;
}
