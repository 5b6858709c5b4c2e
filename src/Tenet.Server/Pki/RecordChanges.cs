using System.Security.Cryptography;
using Tenet.Archive;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Errors;
using Tenet.Server.Messages;
using Tenet.Server.Peers;
using Tenet.Server.Requests;
using Tenet.State.Apply;
using Tenet.State.Members;

namespace Tenet.Server.Pki;

/// <summary>Reads and changes the cluster's record, both linearizably.</summary>
internal sealed class RecordChanges(LocalMember member, MemberEnvironment environment, IHealing healing, MemberStore members, MemberRequests requests)
{
    public const int BytesMax = 256 * 1024;

    private const int AttemptsMax = 20;

    /// <exception cref="RefusalException">The cluster has no CA of its own.</exception>
    public ArchiveKeys Keys => environment.Machine?.Keys ?? throw PkiErrors.NoCa.ToException();

    /// <summary>The record as this member has applied it; null if it has none.</summary>
    public ClusterRecord? Applied => members.Record.Current;

    /// <summary>The record never goes back, so a restore of the data brings back neither a retired CA nor a revoked token.</summary>
    public static ClusterRecord? Newer(ClusterRecord? applied, ClusterRecord? copy) => copy?.Revision > (applied?.Revision ?? 0) ? copy : applied;

    /// <exception cref="RefusalException">There is no quorum, or no record.</exception>
    public async Task<ClusterRecord> ReadAsync(CancellationToken cancellation)
    {
        RequireMachine();
        await CatchUpAsync(cancellation);
        return Newest(Applied);
    }

    /// <summary>Changes the record. If another change is first, <paramref name="change"/> runs again on the result of that.</summary>
    /// <exception cref="RefusalException">It is refused. After a timeout, the change may still happen.</exception>
    public async Task<ClusterRecord> ChangeAsync(Action<ClusterRecord> change, CancellationToken cancellation)
    {
        RequireMachine();
        return await ChangeAsync(change, RequireKeptAsync, cancellation);
    }

    /// <summary>A change that takes certificates back. Neither a full record nor another member holds it up.</summary>
    /// <exception cref="RefusalException">There is no quorum. After a timeout, the change may still happen.</exception>
    public async Task RevokeAsync(Action<ClusterRecord> change, CancellationToken cancellation)
    {
        RequireMachine();
        await ChangeAsync(change, requireKept: null, cancellation);
    }

    /// <summary>Changes only the quotas, which every cluster can have.</summary>
    /// <exception cref="RefusalException">It is refused. After a timeout, the change may still happen.</exception>
    public async Task ChangeQuotasAsync(Action<ClusterRecord> change, CancellationToken cancellation)
    {
        Admission.CheckReadOnly(member.Options, request: null).ThrowIfRefused();
        await ChangeAsync(change, RequireQuotasKeptAsync, cancellation);
    }

    private async Task<ClusterRecord> ChangeAsync(Action<ClusterRecord> change, Func<ClusterRecord, CancellationToken, Task>? requireKept, CancellationToken cancellation)
    {
        await CatchUpAsync(cancellation);
        for (int attempt = 0; attempt < AttemptsMax; attempt++)
        {
            ClusterRecord? applied = Applied;
            ClusterRecord newest = Newest(applied);
            ClusterRecord next = Changed(newest, change);
            if (next.Equals(applied))
                return next;
            if (requireKept is not null)
            {
                RequireSpace(newest, next);
                await requireKept(next, cancellation);
            }

            RecordChange proposed = new() { BasedOn = next.Revision++, Record = next };
            ApplyOutcome outcome = await requests.Proposals.SubmitAsync(ClusterRecordStore.RequestFor(proposed));
            outcome.Error.ThrowIfRefused();
            if (outcome.Response is EmptyResponse)
                return next;
        }

        throw PkiErrors.RecordBusy.ToException();
    }

    private static void RequireSpace(ClusterRecord record, ClusterRecord next)
    {
        if (next.CalculateSize() > Math.Max(BytesMax, record.CalculateSize()))
            throw PkiErrors.RecordFull.ToException();
    }

    private ClusterRecord Changed(ClusterRecord record, Action<ClusterRecord> change)
    {
        if (record.Version > ClusterRecordStore.FormatVersion)
            throw PkiErrors.RecordTooNew.ToException();
        ClusterRecord next = record.Clone();
        MachineKeys.Note(next, member.Clock.GetUtcNow());
        try
        {
            change(next);
        }
        catch (CryptographicException failure)
        {
            throw PkiErrors.CannotSign(failure.Message).ToException();
        }

        MachineKeys.Note(next, member.Clock.GetUtcNow());
        return next;
    }

    private ClusterRecord Newest(ClusterRecord? applied)
    {
        if (environment.Machine is not { } machine)
            return applied ?? new ClusterRecord { Version = ClusterRecordStore.FormatVersion };
        return Newer(applied, machine.Record) ?? throw PkiErrors.NoCa.ToException();
    }

    private void RequireMachine()
    {
        if (environment.Machine is null)
            throw PkiErrors.NoCa.ToException();
    }

    private async Task CatchUpAsync(CancellationToken cancellation)
    {
        if (!healing.Serves)
            throw healing.Refusal.ToException();
        using Deadline deadline = new(member.Clock, member.Options.RequestTimeout, cancellation, member.StoppingToken);
        try
        {
            if (environment.Machine is { } machine)
                await machine.Compared.WaitAsync(deadline.Token);
            await requests.Reads.WaitAsync(deadline.Token);
        }
        catch (OperationCanceledException)
        {
            throw deadline.Refusal.ToException();
        }
    }

    /// <summary>A member that does not answer counts if it has joined with a token, so a lost machine can be replaced.</summary>
    private async Task RequireKeptAsync(ClusterRecord record, CancellationToken cancellation)
    {
        (ClusterMember[] others, PeerSurvey peers) = await AskAsync(cancellation);
        bool Keeps(ClusterMember other) => peers.Of(other) is { Process: 0 } peer
            ? peer.RecordVersion >= record.Version
            : record.Machines.Any(machine => other.PeerUrls.Contains(machine.PeerUrl) || other.Name == machine.Name);
        if (others.FirstOrDefault(other => !Keeps(other)) is { } unable)
            throw PkiErrors.CannotKeepRecord(unable.Name).ToException();
    }

    /// <summary>A quota can always be changed or deleted, and a member that is down keeps nobody from stopping a flood.</summary>
    private async Task RequireQuotasKeptAsync(ClusterRecord record, CancellationToken cancellation)
    {
        (ClusterMember[] others, PeerSurvey peers) = await AskAsync(cancellation);
        bool addsQuota = record.Quotas.Count > Newest(Applied).Quotas.Count;
        if (addsQuota && others.FirstOrDefault(other => peers.Of(other) is { Process: 0 } peer && peer.RecordVersion < record.Version) is { } unable)
            throw PkiErrors.CannotKeepRecord(unable.Name).ToException();

        // After this read, a peer's revision is higher only if this member has lost changes. The others would drop its change, and it would not.
        await CatchUpAsync(cancellation);
        if (others.FirstOrDefault(other => peers.Of(other)?.RecordRevision > Newest(Applied).Revision) is { } ahead)
            throw QuotaErrors.RecordMissed(ahead.Name).ToException();
    }

    private async Task<(ClusterMember[] Others, PeerSurvey Peers)> AskAsync(CancellationToken cancellation)
    {
        ClusterMember[] others = [.. members.Current.Members.Where(other => other.Id != member.MemberId && other.Name.Length > 0)];
        IEnumerable<string> urls = others.Where(other => environment.Peers.ConnectedSince(other.Id) is not null).SelectMany(static other => other.PeerUrls);
        SurveyQuestion question = new(urls, member.ClusterId, HealingState.Healthy, member.Options.ElectionTimeout) { FollowsLists = false };
        return (others, await PeerSurvey.TakeAsync(member.Options, environment.Questions, question, cancellation));
    }
}
