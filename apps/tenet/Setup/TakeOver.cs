using Tenet.App.Machines;
using Tenet.Archive;
using Tenet.CommandLine;
using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Randomness;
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

    private string MemberDirectory => _options.Member.MemberDirectory;

    /// <summary>Changes nothing, so the standby may still run.</summary>
    /// <returns>False if it has taken over already.</returns>
    /// <exception cref="IOException">It must not take over.</exception>
    public async Task<bool> IsNeededAsync()
    {
        if (!_options.Member.IsStandby)
            throw new IOException("this member is no standby: its settings lack --standby");
        if (_restore.IsHalfDone)
            return true;
        if (_options.Machine is Machine machine && StoredVerdict.Read(machine.Files) is { Standing: not Standing.Member } verdict)
            throw new IOException(verdict.Reason);
        StandbyNote note = ReadNote();
        if (_restore.OriginIn(MemberDirectory) is { } origin)
        {
            Say($"This member has taken over already, at {ArchivePoint.Text(origin.RestoredAt)}, with every write before {ArchivePoint.Text(note.Time)}.");
            return false;
        }

        Say($"This standby has every write that was acknowledged before {ArchivePoint.Text(note.Time)}, {(DateTimeOffset.UtcNow - note.Time).TotalSeconds:F0} s ago.");
        RequireNoQuorum(await SurveyAsync(note));
        return true;
    }

    /// <summary>The standby must be stopped.</summary>
    public async Task RunAsync()
    {
        if (!_restore.IsHalfDone)
            await _restore.BuildAsync(ReadNote());
        TimelineOrigin origin = _restore.OriginIn(_restore.Staged.MemberDirectory) ?? throw new IOException($"{_restore.Staged.MemberDirectory} is incomplete");
        if (_options.Machine is Machine machine)
            Supersede(machine, origin);
        _restore.PutInPlace();
        Say($"It is now the cluster {origin.Cluster}. The revision goes from {origin.Fork.Revision} to {origin.Fork.Revision + (long)origin.RevisionBump}.");
        Say("If the main site is only cut off, it goes on serving. Stop its members.");
    }

    private StandbyNote ReadNote() => StandbyNote.Read(_environment.Files, MemberDirectory)
        ?? throw new IOException($"cannot tell up to which time {MemberDirectory} has the data: this standby may never have caught up. Restore the cluster from its backup");

    private async Task<PeerSurvey> SurveyAsync(StandbyNote note)
    {
        using TrustMetrics trust = new(_environment.Metrics);
        await using PeerNetwork network = await PeerNetwork.OpenAsync(_options with { ListenPeerUrls = [] }, _environment.Metrics, trust, null, NoLog.Instance, _invocation.Cancellation);
        return await note.SurveyAsync(_options.Member, new PeerQuestions(_environment with { Peers = network.Transport }), _invocation.Cancellation);
    }

    private void RequireNoQuorum(PeerSurvey survey)
    {
        string urls = string.Join(", ", survey.Answers.Select(static answer => answer.Url));
        bool HasData(ClusterMember voter) => survey.Of(voter) is { HasForgotten: false };
        if (survey.Standings.Any(peer => peer.Voters.Count(HasData) > peer.Voters.Count() / 2))
            throw new IOException($"nothing was changed, because a quorum of the cluster answers: {urls}. To take over all the same, stop those members");
        if (survey.Answers.Count > 0)
            Say($"These members answer without a quorum, and may have later writes: {urls}.");
    }

    /// <summary>As after a restore, the record tells the former machines to stop. It is stored only when the standby cannot run any more.</summary>
    private void Supersede(Machine machine, TimelineOrigin origin)
    {
        using Backend database = Backend.Open(_environment.Files, _restore.Staged.BackendPath, new BackendOptions { ReadOnly = true });
        ClusterRecord record = ClusterRecordStore.Newer(new ClusterRecordStore(database).Current, machine.Files.Record)
            ?? throw new IOException("this machine has no copy of the cluster's record");
        RecordedMachine own = machine.Entry(record.Ca);
        ulong cluster = Convert.ToUInt64(origin.Cluster, 16);
        RecordedSuccession succession = new()
        {
            ClusterId = cluster,
            TimeMillis = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(),
            ReplacedClusterId = machine.Files.Mark?.ClusterId ?? 0,
            StandbyKey = own.Key,
            WasAtItsAddress = true,
        };
        machine.Files.Store(Successions.After(record, own, succession));
        machine.Files.Store(new FoundingMark(cluster, ""));

        // Until the member serves, tenetctl would go on to the former voters.
        machine.Certificates.Trust(machine.Files.Record!);
    }

    private void Say(string line)
    {
        _invocation.Console.Out.Line(line);
        _invocation.Console.Out.Flush();
    }
}
