using System.Net;
using System.Net.Http.Headers;
using System.Net.Security;
using System.Xml.Linq;

namespace Tenet.Archive;

/// <summary>Sends requests to one container, with the credentials that the variables name.</summary>
internal sealed class AzureCalls : StoreCalls, IDisposable
{
    private readonly string _container;
    private readonly HttpClient _web;
    private readonly HttpClient _direct;

    // Wrong variables fail each call, and not the start: a member serves without its archive.
    private readonly Lazy<AzureAccount> _account;
    private volatile AzureCredential? _credential;

    public AzureCalls(ArchiveAddress.InAzure address, StoreLimits limits, AzureVariables variables, Func<SslClientAuthenticationOptions> trust)
        : base(limits)
    {
        _container = address.Container;
        _web = StoreConnections.Create(limits, trust());
        _direct = StoreConnections.CreateDirect(limits, trust());
        _account = new(() => variables.AccountOf(address, identity => new AzureTokens(identity, identity.IsLocal ? _direct : _web, limits, TimeProvider.System)));
    }

    public static string? HeaderOf(HttpResponseMessage response, string name) => response.Headers.NonValidated.TryGetValues(name, out HeaderStringValues values) ? values.ToString() : null;

    /// <summary>Makes a call that writes or deletes, as often as the limits allow.</summary>
    /// <exception cref="ImmutableObjectException">A policy protects the blob.</exception>
    public void Change(string what, AzureRequest request, CancellationToken cancellation, TimeSpan? silence = null)
    {
        try
        {
            Run(what, end => ChangeAsync(request, end), cancellation, silence);
        }
        catch (IOException failure) when (failure.InnerException is AzureRefusalException { IsImmutable: true })
        {
            throw new ImmutableObjectException(failure.Message, failure.InnerException);
        }
    }

    /// <summary>Makes one attempt. The caller disposes the answer.</summary>
    /// <exception cref="AzureRefusalException">The status is no success.</exception>
    public async Task<HttpResponseMessage> SendAsync(AzureRequest request, CancellationToken end)
    {
        (Uri endpoint, AzureCredential credential) = _account.Value;
        _credential = credential;
        using HttpRequestMessage message = request.ToMessage(endpoint, _container);
        await credential.AuthorizeAsync(message, request, end).ConfigureAwait(false);
        HttpResponseMessage response = await _web.SendAsync(message, HttpCompletionOption.ResponseHeadersRead, end).ConfigureAwait(false);
        if (response.IsSuccessStatusCode)
            return response;
        using (response)
        {
            XElement? error = await AzureListing.XmlOfAsync(response, end).ConfigureAwait(false);
            string? code = HeaderOf(response, "x-ms-error-code") ?? error?.Element("Code")?.Value;

            // The further lines have only the request's ID and time.
            string text = error?.Element("Message")?.Value.Split('\n')[0] ?? "";
            bool isTokenRefused = response.StatusCode == HttpStatusCode.Unauthorized || code == "AuthenticationFailed";
            throw new AzureRefusalException(response.StatusCode, code, text) { ServerTime = response.Headers.Date, IsRenewable = isTokenRefused && credential.Forget(message) };
        }
    }

    public void Dispose()
    {
        _web.Dispose();
        _direct.Dispose();
    }

    protected override FailureKind KindOf(Exception failure) => AzureFailures.KindOf(failure);

    protected override string Describe(Exception failure) => WebFailures.Hide(AzureFailures.Describe(failure, _credential), _credential?.Secrets);

    /// <summary>Azure confirms a write with 201 and a deletion with 202. A status of 200 is from somebody else, such as a proxy's login page.</summary>
    private async Task<HttpStatusCode> ChangeAsync(AzureRequest request, CancellationToken end)
    {
        using HttpResponseMessage response = await SendAsync(request, end).ConfigureAwait(false);
        HttpStatusCode confirmed = request.Method == HttpMethod.Delete ? HttpStatusCode.Accepted : HttpStatusCode.Created;
        return response.StatusCode == confirmed ? confirmed : throw new SpoiltAnswerException($"its status {(int)response.StatusCode} does not confirm the change");
    }
}
