using System.Globalization;
using Tenet.Foundation;
using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Protocol.Errors;
using Tenet.Server.Peers;
using Tenet.State.Backends;
using Tenet.State.Members;
using Tenet.Wal;

namespace Tenet.Server.Startup;

/// <summary>
/// Replaces a member whose data is damaged or lost by a new one with the same name and URLs (docs/adr/0014). Where damage is found, a <see cref="DamageReport"/>
/// is written and the member stops. The next start asks the other members to replace it, sets the damaged data aside, and joins the cluster under the new id.
/// </summary>
internal sealed class MemberHealing(MemberOptions options, MemberEnvironment environment)
{
    private const string TimeFormat = "yyyyMMdd'T'HHmmss'Z'";

    /// <summary>The number of damaged copies that are kept, and that may be made within <see cref="LimitPeriod"/>.</summary>
    private const int CopiesMax = 3;

    private static readonly TimeSpan LimitPeriod = TimeSpan.FromHours(1);

    /// <summary>An unanswered request may have removed this member. After this time, a removal is no longer attributed to that request.</summary>
    private static readonly TimeSpan AnswerMax = TimeSpan.FromMinutes(10);

    /// <summary>The time that a disk gets to be mounted before the empty directory in its place counts as a lost disk.</summary>
    private static readonly TimeSpan MountMax = TimeSpan.FromMinutes(1);

    /// <summary>The maximum time between two starts of a member that waits.</summary>
    private static readonly TimeSpan SeenMax = TimeSpan.FromSeconds(90);

    private readonly PeerQuestions _questions = new(environment);

    /// <summary>Called when damage was found and all files are closed. Writes the report, if the other members can replace this one.</summary>
    /// <param name="failure">The damage.</param>
    /// <param name="self">This member, if it is known.</param>
    /// <param name="clusterId">Its cluster, if it is known.</param>
    /// <param name="members">The members, if they are known.</param>
    /// <returns>True if the next start heals the member.</returns>
    public bool Begin(Exception failure, MemberId self = default, ulong clusterId = 0, ClusterView? members = null)
    {
        if (!options.SelfHeal || options.ForceNewCluster)
            return false;
        try
        {
            return TryBegin(failure, self, clusterId, members);
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            environment.Log.Error("the damage cannot be written down, so the member is not replaced", new LogField("error", problem.Message));
            return false;
        }
    }

    private bool TryBegin(Exception failure, MemberId self, ulong clusterId, ClusterView? members)
    {
        DamageReport report = (failure as MemberStartException)?.Damage ?? new DamageReport { Damage = failure.Message };
        if (members is not { Members.Count: > 0 } && !TryReadMembers(out members))
            return false;
        LoggedNames log = self == 0 || members is null ? LoggedNames.Read(environment.Files, options) : new LoggedNames(self, clusterId, []);
        ulong id = report.MemberId != 0 ? report.MemberId : log.MemberId;
        DateTimeOffset now = environment.Clock.GetUtcNow();
        report = report with
        {
            FoundAt = now,
            SeenAt = now,
            MemberId = id,
            IsLearner = (members?.Members ?? report.Members).Any(member => member.IsLearner && IsThis(member, id)),
            ClusterId = report.ClusterId != 0 ? report.ClusterId : log.ClusterId,
            PeerUrls =
            [
                .. report.PeerUrls.Union(members is null ? log.PeerUrls.Union(Configured()) : members.Members.Where(member => member.Id != id).SelectMany(static member => member.PeerUrls))
                    .Except(options.AdvertisePeerUrls),
            ],
        };
        if (report.PeerUrls.Count == 0)
        {
            SayAlone(report.Damage);
            return false;
        }

        if (!HasMajorityWithout(id, members?.Members ?? report.Members))
        {
            environment.Log.Error(
                "the data of this member cannot be used, and the other members are no majority without it, so they cannot replace it: "
                + "start one of them with --force-new-cluster, then add this one again",
                new LogField("damage", report.Damage),
                new LogField("data-dir", options.DataDirectory));
            return false;
        }

        if (SetAside().Count(name => now - TimeOf(name) < LimitPeriod) >= CopiesMax)
        {
            environment.Log.Error(
                $"the data of this member was damaged {CopiesMax} times within an hour, so it is not replaced again: check its disk. "
                + $"To have it replaced all the same, delete the directories {DamageReport.SetAsidePrefix}*",
                new LogField("data-dir", options.DataDirectory));
            return false;
        }

        report.Write(environment.Files, options.DataDirectory);
        environment.Log.Error(
            "the data of this member cannot be used; at its next start it asks the other members to replace it",
            new LogField("local-member-id", new MemberId(id)),
            new LogField("damage", report.Damage));
        return true;
    }

    /// <summary>The report of damage that has yet to be healed; null if there is none.</summary>
    public DamageReport? Find()
    {
        if (!options.SelfHeal || DamageReport.Read(environment.Files, options.DataDirectory) is not { } report)
            return null;

        // The report is obsolete if the disk is back, the member was replaced (by its peers or by hand), or a new cluster is forced.
        bool isOver = report.IsEmpty || IsSetAside(report) || options.ForceNewCluster || IsOfAnother(report);
        if (!isOver || !WriteAheadLog.Exists(environment.Files, options.EffectiveWalDirectory))
            return report;
        End(report);
        return null;
    }

    /// <summary>Has the member replaced and sets its data aside. After that a log can be created for the new member.</summary>
    /// <exception cref="MemberStartException">The others cannot replace it, or not now.</exception>
    public async Task<(ClusterStart Start, DamageReport Report)> ReplaceAsync(DamageReport report)
    {
        report = See(report);
        if (report.IsEmpty && report.SeenAt - report.FoundAt < MountMax)
        {
            throw new MemberStartException($"{report.Damage}; if its disk is not mounted within {MountMax.TotalSeconds} seconds, the other members replace this one")
            {
                HealsOnNextStart = true,
            };
        }

        PeerReplacement place = await AskAsync(report);
        environment.Log.Warn(
            "the other members have replaced this one; it starts empty and gets its data from them",
            new LogField("replaced-member-id", new MemberId(report.MemberId)),
            new LogField("local-member-id", new MemberId(place.MemberId)),
            new LogField("damage", report.Damage));
        report = PutAside(report);
        return (new ClusterStart(new(place.MemberId), place.ClusterId, [], [.. place.Members.Where(member => member.Id != place.MemberId)]), report);
    }

    /// <summary>Moves the report to the damaged data. Called when the log of the new member is durable.</summary>
    public void End(DamageReport report)
    {
        string path = InData(DamageReport.FileName);
        if (IsSetAside(report))
            environment.Files.Rename(path, Path.Combine(InData(report.SetAsideAs), DamageReport.FileName));
        else
            environment.Files.DeleteFile(path);
        environment.Files.SyncDirectory(options.DataDirectory);
    }

    /// <summary>The names of the directories that were set aside, oldest first.</summary>
    public IReadOnlyList<string> SetAside() => !environment.Files.DirectoryExists(options.DataDirectory)
        ? []
        : [.. environment.Files.List(options.DataDirectory).Where(static name => name.StartsWith(DamageReport.SetAsidePrefix, StringComparison.Ordinal)).Order(StringComparer.Ordinal)];

    private async Task<PeerReplacement> AskAsync(DamageReport report)
    {
        DateTimeOffset now = environment.Clock.GetUtcNow();

        // The id of an empty member is not sent: it came from the peers' member lists, which may be outdated.
        LostMember lost = new(report.IsEmpty ? 0 : report.MemberId, report.ClusterId, options.AdvertisePeerUrls, now - report.AskedAt < AnswerMax) { IsLearner = report.IsLearner };
        (report with { AskedAt = now }).Write(environment.Files, options.DataDirectory);
        string problem = "";
        bool isDecided = true;
        foreach (string url in report.PeerUrls.Union(Configured()))
        {
            try
            {
                return await _questions.AskAsync(url, 3 * options.RequestTimeout, (client, address, token) => client.ReplaceAsync(address, lost, token), default);
            }
            catch (RefusalException removed) when (removed.Error == EtcdErrors.MemberNotFound)
            {
                throw new MemberStartException(MemberRemovedException.Line);
            }
            catch (NotSupportedException)
            {
                // An etcd member cannot replace this one, but an operator may have done it by hand.
                if (await FindSuccessorAsync(url, report) is { } successor)
                    return successor;
            }
            catch (Exception failure) when (failure is PeerRequestException or RefusalException)
            {
                if (failure is not (RefusalException { Error.Code: StatusCode.FailedPrecondition } or PeerRequestException { IsUnsent: true }))
                    (isDecided, lost) = (false, lost with { WasAsked = true });
                problem = failure.Message;
                environment.Log.Warn("a member did not replace this one", new LogField("address", url), new LogField("error", failure.Message));
            }
        }

        // If everybody has refused or was not reached, nothing was changed.
        See(isDecided ? report : report with { AskedAt = now });
        if (problem.Length > 0)
            throw new MemberStartException($"{report.Damage}; this member waits until the others have a quorum without it and replace it: {problem}") { HealsOnNextStart = true };
        (string id, string start) = report.MemberId != 0
            ? (new MemberId(report.MemberId).ToString(), "start it again")
            : ("<id>", $"delete {options.DataDirectory} and start it with --initial-cluster-state existing");
        throw new MemberStartException(
            $"{report.Damage}; members of etcd cannot replace this one by themselves. Run 'etcdctl member remove {id}' and "
            + $"'etcdctl member add {options.Name} --peer-urls={string.Join(',', options.AdvertisePeerUrls)}', then {start}");
    }

    /// <summary>Updates the time when the report was last seen. After a long gap, the wait for the disk to be mounted starts again.</summary>
    private DamageReport See(DamageReport report)
    {
        DateTimeOffset now = environment.Clock.GetUtcNow();
        report = report with { FoundAt = report.IsEmpty && (now - report.SeenAt).Duration() > SeenMax ? now : report.FoundAt, SeenAt = now };
        report.Write(environment.Files, options.DataDirectory);
        return report;
    }

    /// <summary>The member that somebody has added in place of this one and that has not started yet; null if there is none.</summary>
    private async Task<PeerReplacement?> FindSuccessorAsync(string url, DamageReport report)
    {
        // Without the old id, a member without a name could be this same member, which may have voted since it was added.
        if (report.MemberId == 0)
            return null;
        try
        {
            PeerMembership cluster = await _questions.AskAsync(url, options.RequestTimeout, static (client, address, token) => client.GetMembersAsync(address, token), default);
            ClusterMember? successor = cluster.Members.FirstOrDefault(member =>
                member.Name.Length == 0 && member.Id != report.MemberId && member.PeerUrls.Intersect(options.AdvertisePeerUrls).Any());
            return successor is null ? null : new PeerReplacement(successor.Id, cluster.ClusterId, cluster.Members);
        }
        catch (Exception failure) when (failure is PeerRequestException or RefusalException)
        {
            return null;
        }
    }

    /// <summary>
    /// Renames the directories of the damaged data. The log comes first: as long as the directory <c>member</c> has its name, the next start does this again.
    /// </summary>
    private DamageReport PutAside(DamageReport report)
    {
        if ((!report.IsEmpty || HoldsMembers()) && !IsSetAside(report))
        {
            IFileSystem files = environment.Files;
            report = report with { SetAsideAs = DamageReport.SetAsidePrefix + environment.Clock.GetUtcNow().ToString(TimeFormat, CultureInfo.InvariantCulture) };
            report.Write(files, options.DataDirectory);
            if (options.WalDirectory?.TrimEnd('/') is { } log && files.DirectoryExists(log))
            {
                files.Rename(log, log + report.SetAsideAs["member".Length..]);
                files.SyncDirectory(Path.GetDirectoryName(log) is { Length: > 0 } parent ? parent : ".");
            }

            files.Rename(options.MemberDirectory, InData(report.SetAsideAs));
            files.SyncDirectory(options.DataDirectory);
            environment.Log.Warn("the damaged data was set aside; delete it when nobody needs it", new LogField("path", InData(report.SetAsideAs)));
            foreach (string old in SetAside().SkipLast(CopiesMax))
            {
                files.DeleteDirectory(InData(old));
                if (options.WalDirectory is not null)
                    files.DeleteDirectory(options.WalDirectory.TrimEnd('/') + old["member".Length..]);
            }
        }

        DataDirectory.Prepare(options, environment);
        return report;
    }

    private void SayAlone(string damage) => environment.Log.Error(
        $"the data of this member cannot be used, and no other member has a copy; {DamageReport.AdviceFor(environment)}",
        new LogField("damage", damage),
        new LogField("data-dir", options.DataDirectory));

    private IEnumerable<string> Configured() => options.InitialCluster.Where(member => member.Name != options.Name).SelectMany(static member => member.PeerUrls);

    private bool IsSetAside(DamageReport report) => report.SetAsideAs.Length > 0 && environment.Files.DirectoryExists(InData(report.SetAsideAs));

    /// <summary>True if the log belongs to another member than the report.</summary>
    private bool IsOfAnother(DamageReport report) =>
        report.MemberId != 0 && LoggedNames.Read(environment.Files, options).MemberId is not 0 and var id && id != report.MemberId;

    /// <summary>True if only the log was lost, and the database is still there.</summary>
    private bool HoldsMembers() => TryReadMembers(out ClusterView? members) && members is not null;

    /// <summary>False if the other voters could not replace this member even if all of them ran. True if the members are not known.</summary>
    private bool HasMajorityWithout(ulong id, IReadOnlyList<ClusterMember> members)
    {
        ClusterMember[] voters = [.. members.Where(static member => !member.IsLearner)];
        int others = voters.Count(member => !IsThis(member, id));
        return voters.Length == 0 || others > voters.Length / 2;
    }

    private bool IsThis(ClusterMember member, ulong id) => id != 0 ? member.Id == id : member.PeerUrls.Intersect(options.AdvertisePeerUrls).Any();

    private string InData(string name) => Path.Combine(options.DataDirectory, name);

    private static DateTimeOffset TimeOf(string setAside) => DateTimeOffset.TryParseExact(
        setAside[DamageReport.SetAsidePrefix.Length..], TimeFormat, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out DateTimeOffset time) ? time : default;

    /// <summary>Reads the members from the database; null if it has none or cannot be read.</summary>
    /// <returns>False if another process uses the data: what looks like damage is then what that process is writing.</returns>
    private bool TryReadMembers(out ClusterView? members)
    {
        members = null;
        try
        {
            if (environment.Files.FileExists(options.BackendPath))
            {
                using Backend backend = Backend.Open(environment.Files, options.BackendPath, new BackendOptions { ReadOnly = true, LockTimeout = environment.BackendLockTimeout });
                members = new MemberStore(backend).Current is { Members.Count: > 0 } stored ? stored : null;
            }

            return true;
        }
        catch (TimeoutException)
        {
            return false;
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            return true;
        }
    }
}
