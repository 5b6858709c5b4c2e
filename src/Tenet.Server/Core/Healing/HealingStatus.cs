using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Protocol.Errors;
using Tenet.Server.Errors;
using Tenet.Server.Messages;
using Tenet.Server.Peers;
using Tenet.Server.Threads;

namespace Tenet.Server.Healing;

/// <summary>The health of the member's log and database, the state of its healing, and the files that record them. Any thread.</summary>
internal sealed class HealingStatus : IHealing
{
    public const string LacksEntries = "this member has run with more of a log than it has now";

    private readonly MemberOptions _options;
    private readonly MemberEnvironment _environment;
    private readonly WakeSignal _signal;
    private readonly Lock _files = new();
    private volatile Lineage _lineage = Lineage.Unknown;
    private volatile LossNote? _note;
    private volatile HealingStep _step = new(HealingState.Healthy, "");
    private volatile bool _isStarting = true;
    private bool _isClosed;

    public HealingStatus(MemberOptions options, MemberEnvironment environment, WakeSignal signal)
    {
        _options = options;
        _environment = environment;
        _signal = signal;
        Log = new LogHealth(signal);
        Database = new DatabaseHealth(options, signal);
        Leaves = new Leaves(environment.Clock);
        Peers = new HealingPeers(environment.Clock);
    }

    public LogHealth Log { get; }

    public DatabaseHealth Database { get; }

    public HealingStep Step { get => _step; set => _step = value; }

    public bool Serves => Database.IsTrusted && Log.Loss is null;

    public EtcdError Refusal => Database.IsTrusted ? MemberErrors.RolledBack : MemberErrors.Damaged;

    /// <summary>True until the member has compared its data with its peers'. It answers their questions meanwhile, and may still refuse to start.</summary>
    public bool IsStarting { get => _isStarting; set => _isStarting = value; }

    /// <summary>Null unless the member has forgotten something, and has not caught up yet.</summary>
    public LossNote? Note => _note;

    /// <summary>See <see cref="VoteRule.StatusLine"/>.</summary>
    public Func<string?> WithheldVote { get; set; } = static () => null;

    public Lineage Lineage => _lineage;

    public Leaves Leaves { get; }

    public HealingPeers Peers { get; }

    /// <summary>Sets what the start has found. Called before any loop exists.</summary>
    public void Begin(RecoveredMember recovered)
    {
        _note = LossNote.Read(_environment.Files, _options.MemberDirectory);
        Log.Begin(recovered, _options.SelfHeal, _note is null ? null : new LossEvidence(LacksEntries) { Leader = (_note.Leader, 0) });
        Database.Begin(recovered.Damage);
        _lineage = Lineage.Read(_environment.Files, _options.MemberDirectory);
    }

    /// <summary>The errors in the member's status: its own healing, and that of its peers.</summary>
    public IEnumerable<string> StatusLines()
    {
        if (Step is { State: not (HealingState.Healthy or HealingState.ConfirmingId) } own)
            yield return $"healing: {own.State.Name()}{(own.Next.Length > 0 ? $": {own.Next}" : "")}";
        if (WithheldVote() is { } withheld)
            yield return withheld;
        foreach (HealingPeer peer in Peers.All)
            yield return $"member {peer.Name} heals: {peer.State.Name()}";
    }

    public void Wake() => _signal.Set();

    /// <summary>Makes a note durable, or deletes it. Either ends the floor.</summary>
    public void Store(LossNote? note) => ChangeFiles(() =>
    {
        if (note is null)
            DurableName.Delete(_environment.Files, Path.Combine(_options.MemberDirectory, DataFiles.Loss));
        else
            note.Write(_environment.Files, _options.MemberDirectory);
        _note = note;
        Log.EndFloor();
    });

    /// <summary>A member has published itself, so it serves again. Its place is 0 if it is not listed.</summary>
    public void ReportPublished(ulong place, string name)
    {
        Leaves.OnPublished(place);
        Peers.Remove(name);
        Wake();
    }

    /// <summary>Records durably that the database is a copy from this index on. Must be called before the copy is put in place.</summary>
    public void MarkCopied(ulong index) =>
        ChangeLineage(lineage => lineage with { CopiedAt = Math.Max(Math.Max(lineage.CopiedAt, index), lineage.ComparedAt + 1) });

    /// <summary>Changes the lineage durably. If it cannot be written, the file is deleted, which claims nothing.</summary>
    public void ChangeLineage(Func<Lineage, Lineage> change) => ChangeFiles(() =>
    {
        _lineage = change(_lineage);
        try
        {
            if (_lineage.History != 0)
                _lineage.Write(_environment.Files, _options.MemberDirectory);
            else
                DeleteLineage();
        }
        catch (IOException failure)
        {
            _environment.Log.Warn("failed to write the lineage of the database", new LogField("error", failure.Message));
            DeleteLineage();
        }
    });

    /// <summary>Changes files of the healing, unless the member has stopped: its next start may own them by now.</summary>
    /// <exception cref="OperationCanceledException">The member has stopped.</exception>
    public void ChangeFiles(Action change)
    {
        lock (_files)
        {
            if (_isClosed)
                throw new OperationCanceledException();
            change();
        }
    }

    /// <summary>Waits for a change of files that is under way, and allows no further one.</summary>
    public void Close()
    {
        lock (_files)
            _isClosed = true;
    }

    private void DeleteLineage() => DurableName.Delete(_environment.Files, Path.Combine(_options.MemberDirectory, DataFiles.Lineage));
}
