using System.Diagnostics;
using Tenet.Client.Calls;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Client.Routing;

/// <summary>
/// Keeps the newest ticket, which serves all users and members, and knows which endpoints take writes with an ID. Only writes make it ask, each with
/// its own credentials.
/// </summary>
internal sealed class WriteTickets(EndpointPool pool, TimeSpan limit, TimeProvider time)
{
    /// <summary>A write renews a ticket of this age in the background. Members forget old outcomes, so a fresh ticket gives the best chance.</summary>
    public const long FreshMilliseconds = 1000;

    /// <summary>A write waits for a new ticket rather than use one of this age. An endpoint that takes no IDs is asked again after this time.</summary>
    public const long OldMilliseconds = 60_000;

    private const int CharactersMax = 256;

    private static readonly ClientMethod<TicketRequest, TicketResponse> s_method = ClientMethod.Of(Routes.Ticket);

    private Ticket? _newest;

    /// <summary>Gets the ticket for a write at this endpoint, or null for etcd's method. False if the endpoint must be asked first.</summary>
    public bool TryGet(RoutedEndpoint endpoint, CallOptions options, string? token, out string? ticket)
    {
        TicketSource source = endpoint.Tickets;
        ticket = null;
        long now = time.Milliseconds();
        long dueAt;

        // A new connection may lead to another program, as after an upgrade.
        if (source.Refusal is { } refusal && refusal.ConnectedAt == endpoint.Channel.ConnectedAt && now < refusal.Until + OldMilliseconds)
            dueAt = refusal.Until;
        else if (Usable(source, now) is { } usable)
            (ticket, dueAt) = (usable.Text, usable.AskedAt + FreshMilliseconds);
        else
            return false;
        if (now >= dueAt)
            _ = Ask(endpoint, options, token, out _);
        return true;
    }

    /// <summary>Asks an endpoint before a write. Without a ticket, the failure says why; it is null too if the write cannot wait longer.</summary>
    public async Task<(string? Ticket, CallException? Failure)> AskAsync(RoutedEndpoint endpoint, CallOptions options, string? token, CancellationToken cancellation)
    {
        // A write with little time keeps most of it.
        TimeSpan timeout = options.Timeout is { } left && left > TimeSpan.Zero && left < 2 * limit ? left / 4 : Timeout.InfiniteTimeSpan;
        try
        {
            (string? Ticket, CallException? Failure) answer = await Ask(endpoint, options, token, out bool isShared).WaitAsync(timeout, time, cancellation).ConfigureAwait(false);

            // A proxy's callers have different credentials.
            if (isShared && answer.Failure is { } failure && FailureKinds.IsAboutUser(failure))
                return await FetchAsync(endpoint, options, token).WaitAsync(timeout, time, cancellation).ConfigureAwait(false);
            return answer;
        }
        catch (TimeoutException)
        {
            return default;
        }
    }

    /// <summary>Forgets a ticket that a member has not accepted, unless it has been replaced already.</summary>
    public void Drop(string ticket)
    {
        if (Volatile.Read(ref _newest) is { } newest && newest.Text == ticket)
            Interlocked.CompareExchange(ref _newest, null, newest);
    }

    /// <summary>Lets an endpoint get etcd's methods, and asks it again after this time.</summary>
    public void Avoid(RoutedEndpoint endpoint, long milliseconds) => endpoint.Tickets.Refusal = new(time.Milliseconds() + milliseconds, endpoint.Channel.ConnectedAt);

    private static bool IsWellFormed(string ticket) => ticket.Length is > 0 and <= CharactersMax && !ticket.AsSpan().ContainsAnyExceptInRange('!', '~');

    private Ticket? Usable(TicketSource source, long now)
    {
        if (!source.HasGiven || source.Refusal is not null || Volatile.Read(ref _newest) is not { } newest)
            return null;
        return newest.Epoch is { HasEnded: true } || now - newest.AskedAt >= OldMilliseconds ? null : newest;
    }

    /// <summary>An endpoint has one question at a time.</summary>
    private Task<(string? Ticket, CallException? Failure)> Ask(RoutedEndpoint endpoint, CallOptions options, string? token, out bool isShared)
    {
        TicketSource source = endpoint.Tickets;
        lock (source.Lock)
        {
            isShared = source.Question is { IsCompleted: false };
            return isShared ? source.Question! : source.Question = Task.Run(() => FetchAsync(endpoint, options, token));
        }
    }

    private async Task<(string? Ticket, CallException? Failure)> FetchAsync(RoutedEndpoint endpoint, CallOptions options, string? token)
    {
        // It serves many writes, so it is no part of this one's trace.
        Activity.Current = null;
        CallOptions own = new() { Timeout = limit, Metadata = [.. options.Metadata.Where(static pair => pair.Key != CallMetadata.RequireLeader.Key)] };
        (long askedAt, long connectedAt, Epoch? epoch) = (time.Milliseconds(), endpoint.Channel.ConnectedAt, pool.History?.Current);
        try
        {
            string text = (await endpoint.Channel.UnaryAsync(s_method, new TicketRequest(), own, token, CancellationToken.None).ConfigureAwait(false)).Ticket;
            if (!IsWellFormed(text))
            {
                Avoid(endpoint, text.Length == 0 ? FreshMilliseconds : OldMilliseconds);
                return default;
            }

            // The answer of a member that was frozen must not replace a newer ticket.
            if (Volatile.Read(ref _newest) is not { } newest || newest.AskedAt <= askedAt)
                Volatile.Write(ref _newest, new Ticket(text, askedAt, epoch));
            (endpoint.Tickets.HasGiven, endpoint.Tickets.Refusal) = (true, null);
            return (text, null);
        }
        catch (CallException failure)
        {
            // A broken connection says nothing about the next one.
            if (endpoint.Channel.ConnectedAt == connectedAt)
                Record(endpoint, failure);
            return (null, failure);
        }
    }

    private void Record(RoutedEndpoint endpoint, CallException failure)
    {
        if (FailureKinds.IsAboutUser(failure))
            return;

        // A member that is full or overloaded says RESOURCE_EXHAUSTED.
        if (!FailureKinds.IsTemporary(failure) && failure.Code != StatusCode.ResourceExhausted)
            Avoid(endpoint, OldMilliseconds);
        else if (Usable(endpoint.Tickets, time.Milliseconds()) is null)
            Avoid(endpoint, FreshMilliseconds);
    }

    private sealed record Ticket(string Text, long AskedAt, Epoch? Epoch);
}
