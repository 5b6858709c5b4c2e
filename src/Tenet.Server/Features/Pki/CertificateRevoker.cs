using Tenet.Foundation.Logging;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Apply;
using Tenet.Server.Messages;
using Tenet.Server.Peers;
using Tenet.Server.Requests;
using Tenet.State.Auth;
using Tenet.State.Members;

namespace Tenet.Server.Features.Pki;

/// <summary>Takes certificates back: on request, and when their user or their member is gone.</summary>
internal sealed class CertificateRevoker(
    LocalMember member, MemberEnvironment environment, MemberData data, MemberRequests requests, CaRecord records, MachineRoll machines, ExpiredUsers expired)
    : IUserObserver
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    private DateTimeOffset Now => member.Clock.GetUtcNow();

    /// <summary>Null in a cluster without a CA of its own.</summary>
    private ClusterRecord? Newest => environment.Machine is { } machine && ClusterRecordStore.Newer(records.Applied, machine.Record) is { Ca: not null } record ? record : null;

    /// <summary>Differs from its earlier value whenever there may be something to do.</summary>
    public object Inputs => (records.Applied?.Revision, data.Auth.Current, data.Members.Current);

    /// <summary>True if the user has certificates of the cluster's CA, as far as this member knows.</summary>
    public bool HasFiles(string user) => Newest is { } record && HasFiles(record, user);

    /// <exception cref="RefusalException">There is no such user, or no quorum.</exception>
    public Task RevokeAsync(string user, CancellationToken cancellation)
    {
        return records.RevokeAsync(Revoke, cancellation);

        void Revoke(ClusterRecord record)
        {
            if (!Exists(user) && !HasFiles(record, user))
                throw EtcdErrors.UserNameNotFound.ToException();
            UserCertificates.Revoke(record, user, Now);
        }
    }

    /// <summary>A namesake may exist again already, so this does not ask whether the user is gone.</summary>
    public async Task AfterDeletionAsync(string user)
    {
        try
        {
            if (Newest is { } newest && MayHaveFiles(newest, user))
                await records.RevokeAsync(record => End(record, user), member.StoppingToken);
        }
        catch (RefusalException refusal)
        {
            // The user is deleted, and its caller must hear that. KeepAsync or BeforeAdditionAsync does the rest.
            member.Log.Warn("failed to revoke the certificates of a deleted user; trying again", new("user-name", user), new LogField("error", refusal.Message));
        }
    }

    /// <summary>A new user gets no namesake's files. A restore may have removed that one, or the member that deleted it may have crashed, or be an older one.</summary>
    /// <exception cref="RefusalException">There is no quorum.</exception>
    public async Task BeforeAdditionAsync(string user, CancellationToken cancellation)
    {
        if (Newest is null)
            return;
        await requests.Reads.WaitAsync(cancellation);
        if (HasFiles(user) && !Exists(user))
            await records.RevokeAsync(EndNamesake, cancellation);

        void EndNamesake(ClusterRecord record)
        {
            if (!Exists(user))
                End(record, user);
        }
    }

    /// <summary>Every member does this, because the leader may be an older one. Nothing is asked of the cluster while all is in order.</summary>
    /// <exception cref="RefusalException">There is no quorum.</exception>
    public async Task KeepAsync(CancellationToken cancellation)
    {
        if (Newest is not { } newest)
            return;
        ClusterRecord wanted = newest.Clone();
        Tidy(wanted);
        MachineKeys.Note(wanted, Now);
        if (!wanted.Equals(newest))
            await records.RevokeAsync(Tidy, cancellation);
    }

    /// <summary>Records a machine's next key, before that machine uses it.</summary>
    /// <exception cref="RefusalException">There is no quorum, or the record lacks the machine.</exception>
    public Task AnnounceKeyAsync(RecordedMachine own, string next, CancellationToken cancellation)
    {
        return records.RevokeAsync(Announce, cancellation);

        void Announce(ClusterRecord record)
        {
            // The present key may still be recorded as the next one, if the CA has changed twice.
            RecordedMachine recorded = record.MachineWith(own.Key, own.Name) ?? throw EtcdErrors.MemberNotFound.ToException();
            (recorded.Key, recorded.NextKey) = (own.Key, next);
        }
    }

    /// <summary>Finds the members that are older, or that do not confirm this member's record in time.</summary>
    public async Task<Enforcement> SurveyAsync(TimeSpan timeout, CancellationToken cancellation)
    {
        if (Newest is not { } record)
            return new Enforcement();
        IEnumerable<ClusterMember> others = data.Members.Current.Members.Where(other => other.Id != member.MemberId && other.Name.Length > 0);
        UnenforcingMember?[] found = await Task.WhenAll(others.Select(other => AskAsync(other, record, timeout, cancellation)));
        return new Enforcement { Members = { found.OfType<UnenforcingMember>() } };
    }

    private async Task<UnenforcingMember?> AskAsync(ClusterMember other, ClusterRecord record, TimeSpan timeout, CancellationToken cancellation)
    {
        bool isOlder = !record.Machines.Any(machine => machine.Revokes && (other.PeerUrls.Contains(machine.PeerUrl) || other.Name == machine.Name));
        long startedAt = member.Clock.GetTimestamp();
        for (TimeSpan left = timeout; !isOlder && left > TimeSpan.Zero; left = timeout - member.Clock.GetElapsedTime(startedAt))
        {
            SurveyQuestion question = new(other.PeerUrls, member.ClusterId, HealingState.Healthy, left) { FollowsLists = false };
            if ((await PeerSurvey.TakeAsync(member.Options, environment.Questions, question, cancellation)).Of(other) is not { Process: 0 } peer)
                break;
            if (peer.RecordRevision >= record.Revision)
                return null;
            isOlder = peer.RecordVersion == 0;
            await Task.Delay(Pause, member.Clock, cancellation);
        }

        return new UnenforcingMember { Name = other.Name, IsOlder = isOlder };
    }

    private static bool HasFiles(ClusterRecord record, string user) => UserCertificates.HasFiles(record, user) || AbsentUsers.In(record).Contains(user);

    /// <summary>A restored snapshot lacks the later issues. So the first deletion raises the stamp, or <see cref="AbsentUsers.WithLaterUsers"/> would undo it.</summary>
    private static bool MayHaveFiles(ClusterRecord record, string user) => HasFiles(record, user) || (user != AuthView.Root && record.Successions.LastOrDefault()?.Stamp == record.Stamp);

    private bool Exists(string user) => data.Auth.Current.FindUser(user) is not null;

    private void End(ClusterRecord record, string user)
    {
        if (MayHaveFiles(record, user))
            UserCertificates.Revoke(record, user, Now);
        UserCertificates.Tidy(record, name => name != user && Exists(name), Now);
    }

    private void Tidy(ClusterRecord record)
    {
        string[] addedUrls = [.. data.Members.Current.Members.Where(static listed => listed.Name.Length == 0).SelectMany(static listed => listed.PeerUrls)];
        foreach (RecordedMachine machine in record.Machines.Where(machine => machine.AwaitedUntil != 0 && addedUrls.Contains(machine.PeerUrl)))
            machine.WasAdded = true;

        // Only the leader's clock ends the wait for a machine.
        record.Machines.Drop(machines.WasRemoved);
        MachineKeys.Readmit(record, addedUrls);
        UserCertificates.Tidy(record, Exists, Now);
        expired.Forget(record);
    }
}
