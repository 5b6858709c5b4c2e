using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Tenetpb;
using Tenet.Raft;
using Tenet.Server.Peers;

namespace Tenet.Server.Messages;

/// <summary>
/// The places where the core calls a feature. Each has one owner, which sets it before the member's first turn. So every call is direct, and a
/// feature that is off costs a test for null.
/// </summary>
internal sealed class FeatureHooks
{
    public IEntryRecorder? Entries { get; set; }

    public IProgressRecorder? Progress { get; set; }

    public IWriteGuard? Writes { get; set; }

    public ICallRecorder? Calls { get; set; }

    public IUserObserver? Users { get; set; }

    public ILogClaim? LogClaim { get; set; }

    /// <summary>Sends the database to the member with this ID, as of this index at least.</summary>
    public Action<ulong, ulong>? SendDatabase { get; set; }

    /// <summary>Gives a new ID to a member that has lost its log.</summary>
    public Func<LostMember, CancellationToken, ValueTask<PeerReplacement>>? ReplaceAsync { get; set; }

    /// <summary>Answers a peer that lacks times or authors.</summary>
    public Func<PeerPastRequest, CancellationToken, Task<PeerPastResponse>>? TellPastAsync { get; set; }

    /// <summary>Updates the derived parts of the cluster's record. It runs before and after each change.</summary>
    public Action<ClusterRecord>? CompleteRecord { get; set; }

    /// <summary>True while peers should count this member as one that defragments.</summary>
    public Func<bool> ClaimsDefragmentation { get; set; } = static () => false;

    /// <summary>A line for each fork that the comparison of histories cannot see.</summary>
    public Func<IReadOnlyList<string>> OtherForks { get; set; } = static () => [];
}

/// <summary>Sees each new entry. The apply loop calls it, unless a method names another thread.</summary>
internal interface IEntryRecorder
{
    /// <summary>Before an entry or a leader's database changes the state, which has this revision.</summary>
    void Begin(ulong index, long revision);

    /// <summary>After an entry, and before the applied index reaches it. One that the database had already comes without <see cref="Begin"/>.</summary>
    void Applied(in Entry entry, InternalRaftRequest? request, ulong requestId, long revision, long now);

    /// <summary>After a leader's database, and before the applied index reaches it.</summary>
    void Replaced(Snapshot snapshot, long revision);

    /// <summary>After any snapshot of a leader.</summary>
    void Installed(long revision);

    /// <summary>After the entries of one turn.</summary>
    void Reached(long revision, ulong term);

    /// <summary>Before a Raft snapshot is written, after which the log may lose the earlier entries. The commit loop calls it.</summary>
    /// <param name="awaited">Ends any wait in here.</param>
    void BeforeSnapshot(CancellationToken awaited);

    /// <summary>The Unix second in which a revision was written; 0 if unknown. Any thread.</summary>
    long SecondOf(long revision);
}

/// <summary>Sees how far the member has applied, once in each turn of the apply loop.</summary>
internal interface IProgressRecorder
{
    void Applied(ulong index, ulong term, long revision, long compactRevision);
}

/// <summary>May refuse a client's write, after its permissions and the member's space are checked.</summary>
internal interface IWriteGuard
{
    /// <summary>Is asked for every write, so it must be cheap.</summary>
    bool MayExceed(InternalRaftRequest request);

    /// <exception cref="RefusalException">The write is refused.</exception>
    ValueTask RequireSpaceAsync(InternalRaftRequest request, CallContext context);
}

/// <summary>Keeps old segments of the log, for as long as no write needs their space. The thread that purges the log calls it.</summary>
internal interface ILogClaim
{
    /// <summary>The number of segments that should stay.</summary>
    int SegmentsNeeded { get; }

    /// <summary>It needs an old segment, which the disk cannot keep for long.</summary>
    void Hurry();

    /// <summary>Segments that it needed were deleted.</summary>
    void OnLost();
}

/// <summary>Takes part in a client's change of the users.</summary>
internal interface IUserObserver
{
    /// <exception cref="RefusalException">The user cannot be added now.</exception>
    Task BeforeAdditionAsync(string user, CancellationToken cancellation);

    Task AfterDeletionAsync(string user);
}
