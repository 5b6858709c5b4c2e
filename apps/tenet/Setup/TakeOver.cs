using System.Diagnostics;
using Tenet.App.Machines;
using Tenet.Archive;
using Tenet.CommandLine;
using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Randomness;
using Tenet.Foundation.Text;
using Tenet.Hosting;
using Tenet.Offline.Commands;
using Tenet.Offline.Standbys;
using Tenet.Protocol.Tenetpb;
using Tenet.Server;
using Tenet.Server.Features.Pki;
using Tenet.Server.Features.Sites;
using Tenet.Server.Peers;
using Tenet.Server.Plans;
using Tenet.State.Backends;
using Tenet.State.Members;
using Tenet.Transport.Tls;

namespace Tenet.App.Setup;

/// <summary>Makes a standby a cluster (docs/spec/sites.md). What is left to do follows from its files alone.</summary>
internal sealed class TakeOver
{
    private readonly TenetOptions _options;
    private readonly Invocation _invocation;
    private readonly MemberEnvironment _environment;
    private readonly StandbyRestore _restore;

    public TakeOver(TenetOptions options, Invocation invocation)
    {
        _options = options;
        _invocation = invocation;
        _environment = new()
        {
            Files = OsFileSystem.Instance,
            Log = OfflineCommands.Log(invocation),
            Random = new SeededRandom(0),
            Archive = options.Archive,
            StartCancellation = invocation.Cancellation,
        };
        _restore = new StandbyRestore(options.Member, _environment);
    }

    /// <summary>True to take over although a restore would lose less.</summary>
    public bool AcceptsLoss { get; init; }

    /// <summary>True if this process runs its steps as the service's user.</summary>
    public bool ChangesUser { get; init; }

    /// <summary>True if the standby's data is set aside, so that only this command can go on.</summary>
    public bool IsHalfDone => _restore.IsHalfDone;

    private string MemberDirectory => _options.Member.MemberDirectory;

    /// <summary>Says what a take-over would do. It changes nothing, so the standby may run.</summary>
    /// <exception cref="IOException">This member cannot take over.</exception>
    public async Task PreviewAsync()
    {
        if (await ExamineAsync() is not { } found)
        {
            if (IsHalfDone)
                Say("A take-over was interrupted. 'tenet take-over' finishes it.");
            return;
        }

        Say(found.Lead.Report);
        if (ReasonToRefuse(found) is { } reason)
            Say($"A take-over would be refused, because {reason}.");
        Say("Nothing was changed.");
    }

    /// <summary>It changes nothing, so the standby may still run.</summary>
    /// <returns>What is left to do with the standby stopped; null if it has taken over already.</returns>
    /// <exception cref="IOException">It must not take over.</exception>
    public async Task<Func<Task>?> DecideAsync()
    {
        if (await ExamineAsync() is not { } found)
            return IsHalfDone ? () => Task.Run(() => Switch(Successor())) : null;
        Say(found.Lead.Report);
        return ReasonToRefuse(found) is { } reason ? throw new IOException($"nothing was changed, because {reason}") : () => RunAsync(found.Lead);
    }

    /// <summary>Deletes what a killed take-over has built.</summary>
    /// <returns>True if there was something.</returns>
    public bool CleanUp() => _options.Member.IsStandby && _restore.CleanUp();

    /// <returns>Null if the standby's data has been set aside already.</returns>
    private async Task<Findings?> ExamineAsync()
    {
        if (!_options.Member.IsStandby)
            throw new IOException("this member is no standby: its settings lack --standby");
        if (IsHalfDone)
            return null;
        if (_options.Machine is Machine machine && StoredVerdict.Read(machine.Files) is { Standing: not Standing.Member } verdict)
            throw new IOException(verdict.Reason);
        StandbyNote note = ReadNote();
        if (_restore.OriginIn(MemberDirectory) is { } origin)
        {
            Say($"This member has taken over already, at {ArchivePoint.Text(origin.RestoredAt)}, with every write before {ArchivePoint.Text(origin.Fork.Time)}.");
            return null;
        }

        Say($"This standby has every write that was acknowledged before {ArchivePoint.Text(note.Time)}, {(DateTimeOffset.UtcNow - note.Time).TotalSeconds:F0} s ago.");
        PeerSurvey survey = await SurveyAsync(note);
        string urls = string.Join(", ", survey.Answers.Select(static answer => answer.Url));
        bool HasData(ClusterMember voter) => survey.Of(voter) is { HasForgotten: false };
        bool hasQuorum = survey.Standings.Any(peer => peer.Voters.Count(HasData) > peer.Voters.Count() / 2);
        if (!hasQuorum && survey.Answers.Count > 0)
            Say($"These members answer without a quorum, and may have later writes: {urls}.");
        ArchiveComparison archive = new(_options.Member, _environment, note) { AwaitStore = ChangesUser ? AwaitShare : null };
        ArchiveLead lead = await archive.RunAsync();
        if (hasQuorum || AcceptsLoss || EndOf(lead, note) is not { } end || DateTimeOffset.UtcNow - end.Time > 3 * _options.Member.ArchiveInterval)
            return new Findings(hasQuorum ? urls : null, lead);

        // The main site has written a moment ago. One that is lost writes nothing more.
        await Task.Delay(_options.Member.ArchiveInterval + TimeSpan.FromSeconds(1), _invocation.Cancellation);
        lead = await archive.RunAsync();
        return new Findings(null, lead) { StillWrites = EndOf(lead, note)?.Index > end.Index };
    }

    private static ArchivePoint? EndOf(ArchiveLead lead, StandbyNote note) => lead.Timelines?.Find(HexId.Text(note.ClusterId)) is { Catalog: { IsEmpty: false } catalog } ? catalog.End : null;

    /// <summary>
    /// A process cannot change its user while one of its threads hangs in a share. So another process asks first, for the free space, which no client caches.
    /// </summary>
    private void AwaitShare(CancellationToken cancellation)
    {
        if (_options.Archive is not DirectoryStore store)
            return;
        using Process probe = Programs.Start(new("stat", ["--file-system", store.Place]) { RedirectStandardOutput = true, RedirectStandardError = true });
        using (cancellation.Register(probe.Kill))
            probe.WaitForExit();
        cancellation.ThrowIfCancellationRequested();
    }

    private string? ReasonToRefuse(Findings found)
    {
        if (found.Quorum is { } urls)
            return $"a quorum of the cluster answers: {urls}. To take over all the same, stop those members";
        if (found.StillWrites)
            return "the main site still writes to the archive, so it serves. Stop its members. To take over without its later writes, add --accept-loss";
        if (found.Lead.BetterRestore is not { } point || AcceptsLoss)
            return null;
        string data = MemberDirectory + (_options.Member.WalDirectory is { } log ? $" and the segments in {log}" : "");
        return $"a restore loses less. For that, stop the standby, move {data} away, and run {RestoreCommand(point)}. To take over without those writes, add --accept-loss";
    }

    private string RestoreCommand(string point)
    {
        MemberOptions member = _options.Member;
        if (_options.Machine is Machine)
            return $"'tenet init --restore {point}{(member.WalDirectory is null ? "" : " --wal-dir=")}'";
        string url = member.AdvertisePeerUrls[0];
        return $"'tenetutl backup restore --to {point} --name {member.Name} --initial-cluster {member.Name}={url} --initial-advertise-peer-urls {url} --data-dir {member.DataDirectory}"
            + $"{(member.WalDirectory is { } log ? $" --wal-dir {log}" : "")}' with the standby's --backup-url and --backup-key-file";
    }

    private async Task RunAsync(ArchiveLead lead)
    {
        ClusterRecord? record;
        using (_restore.Lock())
        {
            try
            {
                await _restore.BuildAsync(ReadNote(), lead);
                record = Successor();
                _invocation.Cancellation.ThrowIfCancellationRequested();
                _restore.SetAside();
            }
            finally
            {
                _restore.Discard();
            }
        }

        Switch(record);
    }

    /// <summary>The record tells the former machines to stop. So it is stored only when the standby cannot run any more.</summary>
    private void Switch(ClusterRecord? record)
    {
        TimelineOrigin origin = StagedOrigin();
        if (_options.Machine is Machine machine)
        {
            machine.Files.Store(record!);
            machine.Files.Store(new FoundingMark(Convert.ToUInt64(origin.Cluster, 16), ""));

            // Until the member serves, tenetctl would go on to the former voters.
            machine.Certificates.Trust(machine.Files.Record!);
        }

        _restore.PutInPlace();
        Say($"It is now the cluster {origin.Cluster}. The revision goes from {origin.Fork.Revision} to {origin.Fork.Revision + (long)origin.RevisionBump}.");
        Say("If the main site is only cut off, it goes on serving. Stop its members.");
    }

    private TimelineOrigin StagedOrigin() => _restore.OriginIn(_restore.Staged.MemberDirectory) ?? throw new IOException($"{_restore.Staged.MemberDirectory} is incomplete");

    private StandbyNote ReadNote() => StandbyNote.Read(_environment.Files, MemberDirectory)
        ?? throw new IOException($"cannot tell up to which time {MemberDirectory} has the data: this standby may never have caught up. Restore the cluster from its backup");

    private async Task<PeerSurvey> SurveyAsync(StandbyNote note)
    {
        using TrustMetrics trust = new(_environment.Metrics);
        await using PeerNetwork network = await PeerNetwork.OpenAsync(_options with { ListenPeerUrls = [] }, _environment.Metrics, trust, null, NoLog.Instance, _invocation.Cancellation);
        return await note.SurveyAsync(_options.Member, new PeerQuestions(_environment with { Peers = network.Transport }), _invocation.Cancellation);
    }

    /// <summary>The record of the new cluster, as after a restore; null for a standby from flags.</summary>
    private ClusterRecord? Successor()
    {
        if (_options.Machine is not Machine machine)
            return null;
        using Backend database = Backend.Open(_environment.Files, _restore.Staged.BackendPath, new BackendOptions { ReadOnly = true });
        ClusterRecord record = ClusterRecordStore.Newer(new ClusterRecordStore(database).Current, machine.Files.Record)
            ?? throw new IOException("this machine has no copy of the cluster's record");
        RecordedMachine own = machine.Entry(record.Ca);
        return Successions.After(record, own, new RecordedSuccession
        {
            ClusterId = Convert.ToUInt64(StagedOrigin().Cluster, 16),
            TimeMillis = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(),
            ReplacedClusterId = machine.Files.Mark?.ClusterId ?? 0,
            StandbyKey = own.Key,

            // Members of 5eb17f80 stop only if this is set.
            WasAtItsAddress = true,
        });
    }

    private void Say(string line)
    {
        _invocation.Console.Out.Line(line);
        _invocation.Console.Out.Flush();
    }

    /// <param name="Quorum">The URLs that answer, if they are a quorum.</param>
    /// <param name="Lead">What the archive adds.</param>
    private sealed record Findings(string? Quorum, ArchiveLead Lead)
    {
        public bool StillWrites { get; init; }
    }
}
