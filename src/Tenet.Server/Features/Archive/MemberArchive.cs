using Tenet.Archive;
using Tenet.Foundation.Files;
using Tenet.Foundation.Guests;
using Tenet.Foundation.Logging;
using Tenet.Server.Apply;
using Tenet.Server.Messages;
using Tenet.Server.Tasks;

namespace Tenet.Server.Features.Archive;

/// <summary>Puts together the parts that write a member's archive (docs/spec/archive.md), and makes the last write when the member stops.</summary>
internal sealed class MemberArchive
{
    private const int LastWriteAttempts = 3;

    /// <summary>A store on a network file system may never return. A stop leaves its thread behind after this time.</summary>
    private static readonly TimeSpan TurnEndMax = TimeSpan.FromSeconds(2);

    private readonly ArchiveContext _archive;
    private readonly ArchiveRole _role;
    private readonly ArchiveLoop _writer;
    private readonly DatabaseCopier _copier;
    private readonly CopySchedule _copies;
    private readonly ArchiveUpkeep _upkeep;

    public MemberArchive(MemberCore core, ArchiveObjects objects)
    {
        (LocalMember member, MemberEnvironment environment, IEngineView state, IHealing healing, MemberData data) = (core.Local, core.Environment, core.State, core.Healing, core.Data);
        (MemoryPlan plan, Action<IFile> discard) = (data.Memory.Plan, core.Tasks.UnlinkedFiles.Add);
        _archive = new ArchiveContext(member, state, environment.Files, objects, new AppliedMarks(member.Options, member.Clock, state));
        _role = new ArchiveRole(_archive, state, healing, environment.Questions, data.Members);
        _writer = new ArchiveLoop(_archive, state, healing, environment.Files, _role);
        _copier = new DatabaseCopier(_archive, healing.Database.ReportDamage, data.Backend, core.Requests.Commits);
        _copies = new CopySchedule(_archive, environment.Completions, _copier);
        ProofResources forClients = new(member.Options, plan, environment.Files, environment.WalSegmentBytes, data, discard, DataFiles.PastRead);
        Past = new PastReads(_archive, state, environment.Files, forClients);
        ProofResources resources = new(member.Options, plan, environment.Files, environment.WalSegmentBytes, data, discard) { Preferred = forClients };
        ArchiveProof proof = new(_archive, healing.Database.ReportDamage, environment.Files, data.Store, resources);
        _upkeep = new ArchiveUpkeep(_archive, _copies, proof, [resources.Remove, Past.Tidy]);
        Takeover = new TakeoverCheck(_archive);
        core.Hooks.Progress = _archive.Marks;
        core.Hooks.LogClaim = new LogClaim(_archive, _role);
        AddTasks(core);
    }

    /// <summary>Past states, for clients.</summary>
    public PastReads Past { get; }

    public TakeoverCheck Takeover { get; }

    public ArchiveStatus Status => _archive.Status;

    public ArchiveObjects Objects => _archive.Objects;

    /// <summary>Copies the database into the archive.</summary>
    /// <exception cref="IOException">There is no copy.</exception>
    public Task<ArchivedCopy> CopyAsync() => _copies.DemandAsync();

    private void AddTasks(MemberCore core)
    {
        TaskThread writing = core.Tasks.NewThread(Sink.Archive, Status.WriterSignal, TurnEndMax);

        // A backup without the machine's record would be restored without the CA.
        if (core.Environment.Machine is { } machine)
            writing.Repeat(new FirstWrite(_archive, () => core.State.IsLeader && core.Records.Applied?.Revision >= machine.Record?.Revision).Chore);
        writing.Add(_writer);
        core.Tasks.NewThread(Sink.Archive, Status.UpkeepSignal, TurnEndMax, "upkeep").Add(_upkeep);
        core.Tasks.Timers.Repeat(new ArchiveWatchdog(_archive, _writer).Chore);
        core.Tasks.AtStop.Push(WriteLast);
        core.Tasks.AtClose.Push(Close);
    }

    /// <summary>Archives what is left, after the member's last turn and its last commit.</summary>
    /// <param name="hasThreads">False if the caller runs the member's turns. Then the store is trusted to return.</param>
    private void WriteLast(bool hasThreads)
    {
        if (!hasThreads)
        {
            WriteLast(CancellationToken.None);
            return;
        }

        // Not disposed: a store that does not return keeps the token.
        CancellationTokenSource end = new();
        CancellationToken cancellation = end.Token;
        Thread write = Guard.Start("tenet archive stop", () => WriteLast(cancellation), failure => SayLack(failure.Message));
        TimeSpan timeout = _archive.Member.Options.ArchiveStopTimeout;
        if (write.Join(timeout))
            return;

        // The store's callbacks may be the host's code, so they run elsewhere.
        _ = end.CancelAsync();
        SayLack($"the store has not taken them within {GoDuration.Format(timeout)}");
    }

    /// <summary>Ends the upkeep and a client's restore, after the member's last turn.</summary>
    private void Close()
    {
        _upkeep.Close();
        Past.Close(TurnEndMax);
    }

    private void WriteLast(CancellationToken cancellation)
    {
        try
        {
            if (WriteLastEntries(cancellation) is not { } tail)
                return;

            // A member may stop before its first copy, or before the first after a gap.
            if (Status.Facts.Oldest is null && !Status.IsContested && !_archive.ReadCatalog(cancellation).WaysTo(tail.Last.Index).Any())
                _copier.CopyLast(tail, cancellation);
            _archive.Member.Log.Info("the archive has all entries that this member has applied", _archive.Field, new LogField("revision", tail.Last.Revision));
        }
        catch (Exception failure) when (ArchiveTrouble.IsSurvivable(failure))
        {
            if (!cancellation.IsCancellationRequested)
                SayLack(failure.Message);
        }
    }

    /// <summary>Members that stop together can disturb each other in a directory, so a write that fails at once is tried again.</summary>
    private ArchiveTail? WriteLastEntries(CancellationToken cancellation)
    {
        TimeSpan began = _archive.Member.Now;
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                return _writer.WriteLast(cancellation);
            }
            catch (IOException) when (attempt < LastWriteAttempts && _archive.Member.Now - began < TurnEndMax)
            {
                // Again.
            }
        }
    }

    private void SayLack(string cause) => _archive.Member.Log.Error(
        "the archive may lack the last writes of this member; keep its data directory until another member has archived them",
        _archive.Field,
        new LogField("revision", _archive.Marks.Latest.Point.Revision),
        new LogField("error", cause));
}
