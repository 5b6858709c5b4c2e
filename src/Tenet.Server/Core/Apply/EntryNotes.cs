using Tenet.Protocol.Etcdserverpb;
using Tenet.Raft;
using Tenet.Server.Messages;
using Tenet.State.Backends;
using Tenet.State.Mvcc;

namespace Tenet.Server.Apply;

/// <summary>Keeps all that follows from the applied entries and is no part of the replicated state. Belongs to the apply loop.</summary>
internal sealed class EntryNotes
{
    private readonly IMemberObserver? _observer;
    private readonly MvccStore _store;
    private readonly Backend _backend;
    private readonly HistoryRecorder _history;
    private readonly PrefixCounter _prefixes;
    private readonly FeatureHooks _hooks;

    public EntryNotes(MemberOptions options, IMemberObserver? observer, MemberData data, HistoryRecorder history, FeatureHooks hooks)
    {
        (_observer, _store, _backend, _history, _hooks) = (observer, data.Store, data.Backend, history, hooks);
        _prefixes = new PrefixCounter(options, data.Store, data.Members);
        _prefixes.Follow();
    }

    /// <param name="entry">The next committed entry.</param>
    /// <param name="isNew">False if the database has it already, as after a start.</param>
    public void BeforeEntry(in Entry entry, bool isNew)
    {
        _observer?.Applying(entry);
        _history.OnCommitted(entry);
        if (isNew)
            _hooks.Entries?.Begin(entry.Index, _store.CurrentRevision);
    }

    /// <summary>Must come before the applied index reaches the entry.</summary>
    public void AfterEntry(in Entry entry, InternalRaftRequest? request, ulong requestId, long now)
    {
        _prefixes.Follow();
        _hooks.Entries?.Applied(entry, request, requestId, _store.CurrentRevision, now);
    }

    public void AfterTurn(ulong index, ulong term)
    {
        _hooks.Entries?.Reached(_store.CurrentRevision, term);

        // After a start the store is ahead of the entries that are passed again, so its revision is not theirs.
        if (index >= _backend.ConsistentIndex)
            _hooks.Progress?.Applied(index, term, _store.CurrentRevision, _store.CompactRevision);
    }

    public void AfterMembersChanged() => _history.OnMembersChanged();

    public void BeforeInstall(Snapshot snapshot) => _observer?.Installing(snapshot);

    public void BeforeReplacement(Snapshot snapshot) => _hooks.Entries?.Begin(snapshot.Index, _store.CurrentRevision);

    public void AfterReplacement(Snapshot snapshot)
    {
        _prefixes.Follow();
        _hooks.Entries?.Replaced(snapshot, _store.CurrentRevision);
    }

    /// <summary>Must come before the applied index reaches the snapshot.</summary>
    public void BeforePublishing(Snapshot snapshot) => _history.OnInstalled(snapshot);

    public void AfterInstall() => _hooks.Entries?.Installed(_store.CurrentRevision);

    public void BeforeOwnSnapshot() => _history.Save();

    /// <inheritdoc cref="PrefixCounter.CountWhole"/>
    public void CountWhole() => _prefixes.CountWhole();
}
