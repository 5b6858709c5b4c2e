using System.Security.Cryptography;
using Tenet.Archive;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Peers;
using Tenet.Server.Records;
using Tenet.State.Members;

namespace Tenet.Server.Features.Pki;

/// <summary>Reads and changes the record of a cluster that has its own CA.</summary>
internal sealed class CaRecord(MemberEnvironment environment, RecordChanges records)
{
    private static readonly TimeSpan TurnWaitMax = TimeSpan.FromSeconds(3);

    private Task _last = Task.CompletedTask;

    /// <exception cref="RefusalException">The cluster has no CA of its own.</exception>
    public ArchiveKeys Keys => environment.Machine?.Keys ?? throw RecordErrors.NoCa.ToException();

    /// <inheritdoc cref="RecordChanges.Applied"/>
    public ClusterRecord? Applied => records.Applied;

    /// <exception cref="RefusalException">There is no quorum, or no record.</exception>
    public async Task<ClusterRecord> ReadAsync(CancellationToken cancellation)
    {
        RequireMachine();
        await records.CatchUpAsync(cancellation);
        return records.Newest(records.Applied);
    }

    /// <summary>Changes the record. If another change is first, <paramref name="change"/> runs again on the result of that.</summary>
    /// <exception cref="RefusalException">It is refused. After a timeout, the change may still happen.</exception>
    public async Task<ClusterRecord> ChangeAsync(Action<ClusterRecord> change, CancellationToken cancellation)
    {
        RequireMachine();

        // The peers are asked once. So another attempt is quicker than the next change of a member that issues without a pause.
        Task? kept = null;
        return await InTurnAsync(change, (record, token) => kept ??= RequireKeptAsync(record, token), cancellation);
    }

    /// <summary>A change that takes certificates back. Neither a full record nor another member holds it up.</summary>
    /// <exception cref="RefusalException">There is no quorum. After a timeout, the change may still happen.</exception>
    public async Task RevokeAsync(Action<ClusterRecord> change, CancellationToken cancellation)
    {
        RequireMachine();
        await InTurnAsync(change, requireKept: null, cancellation);
    }

    /// <summary>Changes of one member queue up, or a slow one would lose against quick ones each time. One that is stuck holds no other up for long.</summary>
    private async Task<ClusterRecord> InTurnAsync(Action<ClusterRecord> change, Func<ClusterRecord, CancellationToken, Task>? requireKept, CancellationToken cancellation)
    {
        TaskCompletionSource own = new(TaskCreationOptions.RunContinuationsAsynchronously);
        try
        {
            await Task.WhenAny(Interlocked.Exchange(ref _last, own.Task).WaitAsync(TurnWaitMax, environment.Clock, cancellation));
            return await records.ChangeAsync(record => Apply(change, record), requireKept, cancellation);
        }
        finally
        {
            own.SetResult();
        }
    }

    private static void Apply(Action<ClusterRecord> change, ClusterRecord record)
    {
        try
        {
            change(record);
        }
        catch (CryptographicException failure)
        {
            throw PkiErrors.CannotSign(failure.Message).ToException();
        }
    }

    private void RequireMachine()
    {
        if (environment.Machine is null)
            throw RecordErrors.NoCa.ToException();
    }

    /// <summary>A member that does not answer counts if it has joined with a token, so a lost machine can be replaced.</summary>
    private async Task RequireKeptAsync(ClusterRecord record, CancellationToken cancellation)
    {
        (ClusterMember[] others, PeerSurvey peers) = await records.AskAsync(cancellation);
        bool Keeps(ClusterMember other) => peers.Of(other) is { Process: 0 } peer
            ? peer.RecordVersion >= record.Version
            : record.Machines.Any(machine => other.PeerUrls.Contains(machine.PeerUrl) || other.Name == machine.Name);
        if (others.FirstOrDefault(other => !Keeps(other)) is { } unable)
            throw RecordErrors.CannotKeepRecord(unable.Name).ToException();
    }
}
