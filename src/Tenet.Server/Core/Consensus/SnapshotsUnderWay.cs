using Tenet.Foundation;

namespace Tenet.Server.Consensus;

/// <summary>
/// The snapshots that this leader sends, and those that have arrived a short time ago. The followers still need the log after them
/// (docs/spec/consensus.md, 3.5). Belongs to the consensus loop.
/// </summary>
internal sealed class SnapshotsUnderWay(TimeProvider clock)
{
    private static readonly TimeSpan KeptAfterwards = TimeSpan.FromSeconds(30);

    private readonly Dictionary<MemberId, (ulong Index, long Until)> _byMember = [];

    /// <summary>A snapshot of at least this index is going to be sent.</summary>
    public void Begin(MemberId member, ulong index) => _byMember[member] = (index, long.MaxValue);

    /// <summary>The transfer has ended.</summary>
    public void End(MemberId member, bool delivered, long now)
    {
        if (!_byMember.TryGetValue(member, out (ulong Index, long Until) known))
            return;
        if (delivered)
            _byMember[member] = (known.Index, now + clock.TimestampsOf(KeptAfterwards));
        else
            _byMember.Remove(member);
    }

    /// <summary>This member is not the leader any more.</summary>
    public void Clear() => _byMember.Clear();

    /// <summary>The entries after this index are needed; the largest number if none are.</summary>
    public ulong NeededAfter(long now)
    {
        ulong index = ulong.MaxValue;
        foreach ((ulong from, long until) in _byMember.Values)
        {
            if (until > now)
                index = Math.Min(index, from);
        }

        return index;
    }
}
