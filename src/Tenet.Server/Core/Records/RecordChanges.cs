using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Messages;
using Tenet.Server.Peers;
using Tenet.Server.Requests;
using Tenet.State.Apply;
using Tenet.State.Members;

namespace Tenet.Server.Records;

/// <summary>Reads and changes the cluster's record, both linearizably.</summary>
internal sealed class RecordChanges(LocalMember member, MemberEnvironment environment, IHealing healing, MemberStore members, MemberRequests requests, FeatureHooks hooks)
{
    private const int AttemptsMax = 20;

    /// <summary>The record as this member has applied it; null if it has none.</summary>
    public ClusterRecord? Applied => members.Record.Current;

    /// <param name="change">If another change is first, this runs again on the result of that.</param>
    /// <param name="requireKept">Refuses a record that another member would drop. Null for a change that nothing may hold up, not even a full record.</param>
    /// <param name="cancellation">Ends the wait.</param>
    /// <exception cref="RefusalException">It is refused. After a timeout, the change may still happen.</exception>
    public async Task<ClusterRecord> ChangeAsync(Action<ClusterRecord> change, Func<ClusterRecord, CancellationToken, Task>? requireKept, CancellationToken cancellation)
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

        throw RecordErrors.RecordBusy.ToException();
    }

    /// <summary>The newer of this record and the machine's copy.</summary>
    public ClusterRecord Newest(ClusterRecord? applied)
    {
        if (environment.Machine is not { } machine)
            return applied ?? new ClusterRecord { Version = ClusterRecordStore.FormatVersion };
        return ClusterRecordStore.Newer(applied, machine.Record) ?? throw RecordErrors.NoCa.ToException();
    }

    /// <summary>Waits until <see cref="Applied"/> has every change that was acknowledged.</summary>
    public async Task CatchUpAsync(CancellationToken cancellation)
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

    /// <summary>Asks the other members what they have of the record.</summary>
    public async Task<(ClusterMember[] Others, PeerSurvey Peers)> AskAsync(CancellationToken cancellation)
    {
        ClusterMember[] others = [.. members.Current.Members.Where(other => other.Id != member.MemberId && other.Name.Length > 0)];
        IEnumerable<string> urls = others.Where(other => environment.Peers.ConnectedSince(other.Id) is not null).SelectMany(static other => other.PeerUrls);
        SurveyQuestion question = new(urls, member.ClusterId, HealingState.Healthy, member.Options.ElectionTimeout) { FollowsLists = false };
        return (others, await PeerSurvey.TakeAsync(member.Options, environment.Questions, question, cancellation));
    }

    private static void RequireSpace(ClusterRecord record, ClusterRecord next)
    {
        if (RecordSize.OfOthers(next) > Math.Max(RecordSize.OthersMax, RecordSize.OfOthers(record)))
            throw RecordErrors.RecordFull.ToException();
    }

    private ClusterRecord Changed(ClusterRecord record, Action<ClusterRecord> change)
    {
        if (record.Version > ClusterRecordStore.FormatVersion)
            throw RecordErrors.RecordTooNew.ToException();
        ClusterRecord next = record.Clone();
        hooks.CompleteRecord?.Invoke(next);
        change(next);
        hooks.CompleteRecord?.Invoke(next);
        return next;
    }
}
