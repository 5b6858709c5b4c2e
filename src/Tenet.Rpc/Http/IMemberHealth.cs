using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Rpc.Http;

/// <summary>The state of the member that the health pages need. Called from any thread.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IMemberHealth
{
    /// <summary>The kinds of the alarms that are raised, in the order of the alarm list.</summary>
    IReadOnlyList<AlarmType> Alarms { get; }

    /// <summary>Whether a leader is known.</summary>
    bool HasLeader { get; }

    /// <summary>Whether this member is a learner.</summary>
    bool IsLearner { get; }

    /// <summary>A further check of /readyz, which gives a problem or null. Null for etcd's checks alone.</summary>
    internal Func<string?>? Reachable => null;

    /// <summary>
    /// Does a read (keys only, limit 1, the empty key, root's rights) within the request timeout. Returns null if it succeeds, otherwise the error's
    /// text. A serializable read involves only this member; a linearizable one proves that the cluster has a quorum.
    /// </summary>
    ValueTask<string?> ProbeReadAsync(bool serializable, CancellationToken cancellation);
}
