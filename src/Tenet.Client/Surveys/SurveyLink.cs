using Tenet.Client.Calls;

namespace Tenet.Client.Surveys;

/// <summary>How one survey reaches the members of a cluster, as the client's user.</summary>
internal sealed class SurveyLink
{
    /// <summary>Why a confined client knows nothing of a member.</summary>
    public const string OutOfReach = "this client is connected inside a process, and reaches no other member";

    /// <summary>Timers refuse much longer times.</summary>
    private static readonly TimeSpan s_limitMax = TimeSpan.FromDays(1);

    private readonly IReadOnlyList<string> _named;

    /// <param name="invoker">The endpoints and the user.</param>
    /// <param name="limit">The time that a member gets for an answer.</param>
    /// <param name="cancellation">Ends all work.</param>
    public SurveyLink(ClientInvoker invoker, TimeSpan limit, CancellationToken cancellation)
    {
        (Invoker, Cancellation, _named) = (invoker, cancellation, invoker.Pool.Endpoints);
        Limit = TimeSpan.FromTicks(Math.Clamp(limit.Ticks, 0, s_limitMax.Ticks));
        Open = url => invoker.AtListed(Named(url));
    }

    public ClientInvoker Invoker { get; }

    public TimeSpan Limit { get; }

    public CancellationToken Cancellation { get; }

    public CallOptions Bounded => new() { Timeout = Limit };

    /// <summary>The client's endpoints, spelled as the member list does, so that none is asked twice.</summary>
    public IEnumerable<string> Endpoints => _named.Select(WithScheme);

    /// <summary>
    /// True if only <see cref="Endpoints"/> may be asked. A connection within the process leads to the same member whatever the URL is, and a
    /// member without a port still advertises one.
    /// </summary>
    public bool IsConfined => Invoker.Channels.Connect is not null;

    /// <summary>Gets an invoker for one well-formed address. The survey disposes it.</summary>
    public Func<string, ClientInvoker> Open { get; init; }

    /// <summary>Gets the link of a library's call. It waits until the client has endpoints.</summary>
    /// <exception cref="CallException">The client is disposed, or has found no endpoints in time.</exception>
    public static async Task<SurveyLink> OfAsync(ClientInvoker invoker, CallOptions options, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        invoker.ThrowIfDisposed();
        await invoker.ReadyAsync(options, cancellation).ConfigureAwait(false);

        // Silence is an answer here, so there must be a limit.
        return new(invoker, options.Timeout is { Ticks: > 0 } limit ? limit : TimeSpan.FromMinutes(1), cancellation);
    }

    public bool MayAsk(string url) => !IsConfined || Endpoints.Contains(url);

    /// <summary>Gets an address as the client knows it, so that its connection is used.</summary>
    public string Named(string url) => _named.FirstOrDefault(endpoint => WithScheme(endpoint) == url) ?? url;

    /// <summary>Gets a token source that is cancelled after a time of the client's clock.</summary>
    public CancellationTokenSource After(TimeSpan time) => new(time, Invoker.Time);

    private string WithScheme(string endpoint) => endpoint.Contains("://", StringComparison.Ordinal) || endpoint.StartsWith("unix:", StringComparison.Ordinal)
        || endpoint.StartsWith("unixs:", StringComparison.Ordinal) ? endpoint : (Invoker.Channels.Tls is null ? "http://" : "https://") + endpoint;
}
