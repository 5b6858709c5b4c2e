using System.Text;
using Tenet.Foundation;
using Tenet.Foundation.Checksums;
using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Raft;
using Tenet.Server.Loops;
using Tenet.Server.Messages;
using Tenet.Server.Threads;
using Tenet.State.Mvcc;

namespace Tenet.Server.Apply;

/// <summary>Derives the member's <see cref="History"/> from its committed entries, and keeps it in a file for when the log has lost them.</summary>
/// <remarks>The apply loop reports to it. Its turn only writes the file, on the thread of the commit loop.</remarks>
internal sealed class HistoryRecorder(LocalMember member, EngineState state, IFileSystem files, MemberData data, PeerHistories histories, WakeSignal signal) : ITurn
{
    /// <summary>The term of the entries that found a cluster, and of a restored snapshot. Nobody leads in it.</summary>
    private const ulong FoundingTerm = 1;

    private readonly bool _isOn = member.Options.SelfHeal;
    private EntryId _seen;
    private bool _seeksMarker;
    private bool _beganEmpty;
    private bool _hasFile;
    private volatile bool _isUnsaved;

    /// <summary>False if a member without peers can never get any, and so needs no file.</summary>
    public required bool CanHavePeers { get; init; }

    public string Name => "history";

    public long WakeAt => long.MaxValue;

    /// <summary>Finds the history at a start, before any peer is heard.</summary>
    public void Recover(Snapshot start, IReadOnlyList<Entry> entries, ulong commit, bool hasDatabase)
    {
        if (!_isOn)
            return;

        // A store without writes is at revision 1.
        bool isUnused = hasDatabase && start.Term == FoundingTerm && data.Backend.ConsistentIndex == start.Index;
        _beganEmpty = start.Index == 0 || (isUnused && data.Store.CurrentRevision <= 1);
        _seen = new EntryId(start.Term, start.Index);
        state.History = new History(isUnused && !_beganEmpty ? ContentHash() : 0, _seen, []);
        EntryId last = _seen;
        foreach (Entry entry in entries.TakeWhile(entry => entry.Index <= commit))
        {
            OnCommitted(entry);
            last = new EntryId(entry.Term, entry.Index);
        }

        History derived = state.History with { Last = last };
        History stored = History.Read(files, member.Options.MemberDirectory);
        bool isUsable = !_beganEmpty && BelongsToLog(stored, start, entries) && !stored.IsForkOf(derived);
        state.History = isUsable ? derived.Learn(stored, last.Index) : derived;
        _hasFile = stored != History.Unknown;
        _isUnsaved = true;
    }

    /// <summary>Must be called before the applied index reaches the entry.</summary>
    public void OnCommitted(in Entry entry)
    {
        if ((entry.Term != _seen.Term || _seeksMarker) && _isOn && entry.Index > _seen.Index)
            Record(entry);
    }

    /// <summary>Must be called before the applied index reaches the snapshot.</summary>
    public void OnInstalled(Snapshot snapshot)
    {
        if (!_isOn)
            return;
        _seen = new EntryId(snapshot.Term, snapshot.Index);
        _seeksMarker = _beganEmpty = false;
        histories.TakeLeaders(_seen);
        Save();
    }

    public void OnMembersChanged() => histories.OnMembersChanged();

    /// <summary>Has the file written. Each Raft snapshot needs that, because the file counts only while the log has its last entry.</summary>
    public void Save()
    {
        _isUnsaved = _isOn;
        signal.Set();
    }

    public bool RunTurn()
    {
        if (!_isUnsaved || !NeedsFile())
            return false;
        _isUnsaved = false;
        _hasFile = true;
        try
        {
            state.History.Write(files, member.Options.MemberDirectory);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The next start ignores a file that is too old.
            member.Log.Warn("failed to save the markers of the history", new LogField("error", failure.Message));
        }

        return true;
    }

    /// <summary>The log may have been restored or exchanged since, or continued by a program that does not know the file.</summary>
    private static bool BelongsToLog(History stored, Snapshot start, IReadOnlyList<Entry> entries)
    {
        Entry At(ulong index) => index > start.Index && index - start.Index <= (ulong)entries.Count ? entries[(int)(index - start.Index - 1)] : default;
        ulong lastTerm = stored.Last.Index == start.Index ? start.Term : At(stored.Last.Index).Term;
        return lastTerm == stored.Last.Term && stored.Markers.All(marker => marker.Id.Index <= start.Index || marker == TermMarker.Of(At(marker.Id.Index)));
    }

    private bool NeedsFile() => _hasFile || ((CanHavePeers || data.Members.Current.Members.Count > 1) && state.History is not { Origin: 0, Markers.Count: 0 });

    private void Record(Entry entry)
    {
        _seeksMarker |= entry.Term != _seen.Term;
        _seen = new EntryId(entry.Term, entry.Index);

        // Founding entries say nothing about the origin: a member that has lost its disk writes them too.
        bool isFounded = _beganEmpty && entry.Term > FoundingTerm;
        histories.Change(history => history with { Origin = isFounded ? History.Founded : history.Origin, Last = _seen });

        // Changes of the membership are no markers: those of a founded cluster have no request ID.
        if (entry.Type != EntryType.Normal || entry.Data.IsEmpty)
            return;
        _seeksMarker = false;
        TermMarker marker = TermMarker.Of(entry);
        histories.Change(history => history.With(marker));
        Save();
    }

    /// <summary>Covers only what every tool restores alike, and what a compaction that is under way does not change.</summary>
    private ulong ContentHash()
    {
        HashKvResult keys = data.Store.HashFromMemory(0).Response!;
        long leases = data.Lessor.Ids().Aggregate(0L, static (sum, id) => unchecked(sum + id));
        return Fnv1a64.Compute(Encoding.ASCII.GetBytes(FormattableString.Invariant($"{keys.Revision:x} {keys.Hash:x} {leases:x} {data.Auth.Current.Revision:x}")));
    }
}
