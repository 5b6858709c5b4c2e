using System.Net.Http.Headers;

namespace Tenet.Archive;

/// <summary>
/// The access tokens of an identity. One is renewed in the background from the half of its life on, so requests go on while the token service is away.
/// Requests that need a token at the same time share one fetch.
/// </summary>
internal sealed class AzureTokens(AzureIdentity identity, HttpClient http, StoreLimits limits, TimeProvider clock) : AzureCredential
{
    /// <summary>A renewal that fails, or brings the same token, is repeated after this time.</summary>
    private static readonly TimeSpan RenewalPause = TimeSpan.FromSeconds(30);

    private readonly Lock _lock = new();
    private Held? _held;
    private Task<string>? _fetch;
    private long _fetchedAt;
    private string? _lastText;

    public override string?[] Secrets => [_lastText, identity.LastSecret];

    public override string WhenUnknown => $"Check that {identity.Name} belongs to the account's tenant";

    public override string WhenForbidden => $"Give {identity.Name} the role Storage Blob Data Contributor on the container. A reader needs only Storage Blob Data Reader";

    public override async ValueTask AuthorizeAsync(HttpRequestMessage message, AzureRequest request, CancellationToken end) =>
        message.Headers.Authorization = new AuthenticationHeaderValue("Bearer", await GetAsync().WaitAsync(end).ConfigureAwait(false));

    public override bool Forget(HttpRequestMessage refused)
    {
        lock (_lock)
        {
            if (_held?.Text == refused.Headers.Authorization?.Parameter)
                _held = null;
        }

        return true;
    }

    private Task<string> GetAsync()
    {
        lock (_lock)
        {
            if (_held is not { } held || clock.GetElapsedTime(held.AskedAt) >= held.Life)
                return Fetch();
            if (clock.GetElapsedTime(held.AskedAt) >= held.Life / 2 && clock.GetElapsedTime(_fetchedAt) >= RenewalPause)
                _ = Fetch().ContinueWith(static fetch => fetch.Exception, TaskScheduler.Default);
            return Task.FromResult(held.Text);
        }
    }

    private Task<string> Fetch()
    {
        if (_fetch is { IsCompleted: false })
            return _fetch;
        long now = _fetchedAt = clock.GetTimestamp();
        return _fetch = Task.Run(() => FetchAsync(now));
    }

    /// <summary>It has its own time limit, and no caller's token: others may be waiting for it.</summary>
    private async Task<string> FetchAsync(long askedAt)
    {
        try
        {
            (string text, TimeSpan life) = await Attempt.RunAsync(end => identity.FetchAsync(http, end), limits.TokenServiceSilence, streams: false, CancellationToken.None)
                .ConfigureAwait(false);
            lock (_lock)
                (_held, _lastText) = (new Held(text, askedAt, life), text);
            return text;
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            throw new CredentialsException(_lastText is null ? identity.WhenWithoutToken : $"{identity.Name} gets no new token", failure);
        }
    }

    private sealed record Held(string Text, long AskedAt, TimeSpan Life);
}
