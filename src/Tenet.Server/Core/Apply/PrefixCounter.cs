using Tenet.Protocol.Tenetpb;
using Tenet.State.Members;
using Tenet.State.Mvcc;

namespace Tenet.Server.Apply;

/// <summary>Has the store count the prefixes that have a quota, and for the upkeep all keys. Belongs to the apply loop.</summary>
internal sealed class PrefixCounter(MemberOptions options, MvccStore store, MemberStore members)
{
    private PrefixQuota[] _whole = options.Upkeep ? [new()] : [];
    private ClusterRecord? _followed = new();

    /// <summary>Without upkeep, all keys are counted only once a limit comes near: the advice must then tell them from the history.</summary>
    public void CountWhole()
    {
        if (_whole.Length > 0)
            return;
        (_whole, _followed) = ([new()], new());
        Follow();
    }

    /// <summary>Follows a change of the record. It comes before the entry's index is published, so a linearizable read sees the new quotas.</summary>
    public void Follow()
    {
        ClusterRecord? record = members.Record.Current;
        if (ReferenceEquals(record, _followed))
            return;
        _followed = record;
        store.Prefixes = new CountedPrefixes(store, _whole.Concat(record?.Quotas ?? []), store.Prefixes);
    }
}
