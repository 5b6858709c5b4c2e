using Tenet.Client.Calls;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Client.Routing;

/// <summary>
/// The ID of one write through its attempts (docs/spec/writes.md). While no attempt can have been executed, each gets a new ID, or is etcd's plain
/// method. When one with an ID may have been, the write is open. From then on, it is sent only with that ID and that ticket, and a failure says nothing
/// about it unless a member gives it as the write's result.
/// </summary>
internal sealed class OnceWrite
{
    private readonly EndpointPool _pool;
    private readonly MethodRoute _route;
    private HashSet<RoutedEndpoint>? _spent;
    private bool _staysPlain;
    private bool _hasDroppedTicket;
    private int _setbacks;

    private OnceWrite(EndpointPool pool, MethodRoute route) => (_pool, _route) = (pool, route);

    /// <summary>The path for an attempt with an ID.</summary>
    public string Path => _route.Path;

    /// <summary>The ID of the current attempt; null if that is a plain one.</summary>
    public WriteId? Id { get; private set; }

    /// <summary>The failure that has left the write open, or a later one which says that it was carried out.</summary>
    public CallException? Doubt { get; private set; }

    public bool IsOpen => Doubt is not null;

    /// <summary>The endpoints at which another repeat is of no use; null for none.</summary>
    public IReadOnlySet<RoutedEndpoint>? Spent => _spent;

    /// <summary>True if each endpoint is spent, or does not answer.</summary>
    public bool IsHopeless => _spent is { } spent && _pool.InUse.All(one => spent.Contains(one) || one.LastFailure is { NeverSent: true } || one.IsLearner || _pool.IsForeign(one));

    /// <summary>Null for a call that takes no ID. A lease whose ID nobody has learned just expires.</summary>
    public static OnceWrite? Of(EndpointPool pool, string path, object? request)
    {
        MethodRoute? route = request switch
        {
            PutRequest => Routes.PutOnce,
            DeleteRangeRequest => Routes.DeleteRangeOnce,
            TxnRequest txn when RequestKinds.ChangesKeys(txn) => Routes.TxnOnce,
            CompactionRequest => Routes.CompactOnce,
            LeaseGrantRequest { ID: not 0 } => Routes.LeaseGrantOnce,
            LeaseRevokeRequest => Routes.LeaseRevokeOnce,
            _ => null,
        };
        return route?.StandsFor?.Path == path ? new OnceWrite(pool, route) : null;
    }

    /// <summary>Chooses the <see cref="Id"/> of an attempt; false if that needs <see cref="PrepareAsync"/>.</summary>
    public bool TryPrepare(RoutedEndpoint endpoint, CallOptions options, string? token)
    {
        if (IsOpen)
            return true;
        Id = null;
        if (_staysPlain)
            return true;
        bool isKnown = _pool.Tickets.TryGet(endpoint, options, token, out string? ticket);
        if (ticket is not null)
            Id = WriteId.New(ticket);
        return isKnown;
    }

    /// <summary>Asks for a ticket. Returns an obstacle if the endpoint turns out to be down: a plain write would be left in doubt there.</summary>
    public async Task<CallException?> PrepareAsync(RoutedEndpoint endpoint, CallOptions options, string? token, CancellationToken cancellation)
    {
        (string? ticket, CallException? failure) = await _pool.Tickets.AskAsync(endpoint, options, token, cancellation).ConfigureAwait(false);
        if (ticket is not null)
            Id = WriteId.New(ticket);
        if (failure is not { Code: StatusCode.Unavailable or StatusCode.DeadlineExceeded })
            return null;

        // Without a connection, nothing says that the endpoint fails for tickets alone.
        if (failure.NeverSent)
            return failure;
        CountSetback();
        return new CallException(StatusCode.Unavailable, failure.Message, failure) { NeverSent = true };
    }

    /// <summary>True if a first attempt has done nothing because of its ID. The next one has a new ticket, or is plain.</summary>
    public bool StartsAnew(CallException failure, RoutedEndpoint endpoint)
    {
        if (IsOpen || Id is null)
            return false;
        if (TakesNoIds(failure))
        {
            _pool.Tickets.Avoid(endpoint, WriteTickets.OldMilliseconds);
            CountSetback();
            return true;
        }

        if (failure.Message != OnceErrors.CannotTell.Message)
            return false;
        _pool.Tickets.Drop(Id.Ticket);
        if (_hasDroppedTicket)
            _pool.Tickets.Avoid(endpoint, WriteTickets.FreshMilliseconds);
        (_staysPlain, _hasDroppedTicket) = (_hasDroppedTicket, true);
        return true;
    }

    /// <summary>Records the failure of an attempt.</summary>
    public void Record(CallException failure, RoutedEndpoint endpoint)
    {
        // An answer that a member cuts off is large, and would most likely be cut off there again.
        if (IsOpen && (CannotTell(failure) || failure.Code == StatusCode.Internal))
            (_spent ??= []).Add(endpoint);
        if (!FailureKinds.MayHaveRun(failure))
            return;
        if (Id is null)
        {
            _staysPlain = true;
            return;
        }

        Id = Id with { IsRepeat = true };
        if (Doubt is null || LostAnswers.IsOne(failure.Code, failure.Message))
            Doubt = failure;
    }

    /// <summary>True if another attempt at the open write may bring its result.</summary>
    public static bool IsWorthRepeating(CallException failure)
    {
        bool hasEnded = failure is { Code: StatusCode.DeadlineExceeded, InnerException: not null } || OnceErrors.RevisionIn(failure.Code, failure.Message) is not null;
        return !hasEnded && (FailureKinds.IsTemporary(failure) || CannotTell(failure));
    }

    /// <summary>Gives up the ID: the write has its result, or is one that etcd's own client repeats without an ID.</summary>
    public void Close() => (Doubt, _spent, Id, _staysPlain) = (null, null, null, true);

    /// <summary>
    /// Gets the failure for the caller. That of a repeat or of a login would say that nothing has happened, also to the callers of a proxy, who get
    /// only its code and text.
    /// </summary>
    public CallException Conclude(CallException last)
    {
        if (Doubt is null || LostAnswers.IsOne(last.Code, last.Message))
            return last;
        bool isEndOfCall = last.Code == StatusCode.DeadlineExceeded || last is ClientDisposedException;
        return isEndOfCall && !LostAnswers.IsOne(Doubt.Code, Doubt.Message) ? last : Doubt;
    }

    private static bool CannotTell(CallException failure) => failure.Message == OnceErrors.CannotTell.Message || TakesNoIds(failure);

    /// <summary>True for etcd, an earlier Tenet, and a proxy that lacks the path, forbids it or drops the metadata.</summary>
    private static bool TakesNoIds(CallException failure) =>
        failure.Code == StatusCode.Unimplemented
        || failure.Message == OnceErrors.BadMetadata.Message
        || (failure is { Code: StatusCode.PermissionDenied, InnerException: null } && !FailureKinds.IsAboutUser(failure));

    private void CountSetback() => _staysPlain = ++_setbacks > _pool.Count;
}
