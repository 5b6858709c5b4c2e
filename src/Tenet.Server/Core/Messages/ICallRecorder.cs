using Google.Protobuf;
using Tenet.Protocol.Accounting;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Raft;
using Tenet.State.Members;

namespace Tenet.Server.Messages;

/// <summary>Gets the outcome of each call. It may refuse what it cannot record.</summary>
internal interface ICallRecorder
{
    /// <summary>True while calls are refused because they cannot be recorded.</summary>
    bool Refuses { get; }

    /// <summary>True if the call is recorded whatever its outcome.</summary>
    bool Wants(Route route, IMessage? request);

    /// <summary>A wanted call must not run before this completes.</summary>
    /// <exception cref="RefusalException">The call must not run.</exception>
    ValueTask RecordBeforeAsync(Route route, IMessage? request, CallContext context);

    /// <summary>A wanted call has succeeded. Its answer must not leave before this completes. It does not throw.</summary>
    ValueTask RecordAnswerAsync(Route route, IMessage? request, CallContext context, object? response);

    /// <summary>A call has failed. This never waits.</summary>
    void RecordFailure(Route route, IMessage? request, CallContext context, bool isAudited, EtcdError failure);

    /// <returns>The refusal; null if the watcher may be created.</returns>
    ValueTask<EtcdError?> RecordWatcherAsync(WatchCreateRequest request, CallContext context, EtcdError? refusal);

    /// <summary>A watcher has ended because its user has lost the permission.</summary>
    void RecordCancelled(Route route, WatchCreateRequest watcher, CallAccount account, string user);

    /// <summary>A page is denied, or a call is passed on to another member.</summary>
    void RecordPage(string path, ConnectionAccount connection, EtcdError? refusal);

    /// <summary>This member has proposed a change of the membership without a client's call.</summary>
    void RecordChange(ConfChange change, ClusterMember? before, ClusterMember? after, EtcdError? failure);
}
