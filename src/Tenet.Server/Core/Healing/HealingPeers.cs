using Tenet.Server.Peers;

namespace Tenet.Server.Healing;

/// <summary>The peers that have lately said that they heal. Any thread.</summary>
internal sealed class HealingPeers(TimeProvider clock)
{
    private const int PeersMax = 16;
    private const int NameLengthMax = 256;

    /// <summary>A peer that heals says so every few seconds.</summary>
    private static readonly TimeSpan Remembered = TimeSpan.FromSeconds(30);

    private readonly Lock _lock = new();
    private readonly List<(HealingPeer Peer, long At)> _heard = [];
    private readonly long _startedAt = clock.GetTimestamp();

    /// <summary>False so soon after this member's start that a peer which heals may not have said so yet.</summary>
    public bool IsComplete => clock.GetElapsedTime(_startedAt) >= Remembered;

    /// <summary>The peers, by name.</summary>
    public IReadOnlyList<HealingPeer> All
    {
        get
        {
            lock (_lock)
                return [.. _heard.Where(IsRecent).Select(static heard => heard.Peer).OrderBy(static peer => peer.Name, StringComparer.Ordinal)];
        }
    }

    public void Add(HealingPeer peer)
    {
        lock (_lock)
        {
            _heard.RemoveAll(heard => heard.Peer.Name == peer.Name || !IsRecent(heard));
            if (_heard.Count < PeersMax && peer.Name.Length <= NameLengthMax && !peer.Name.Any(char.IsControl))
                _heard.Add((peer, clock.GetTimestamp()));
        }
    }

    /// <summary>A member of this name has published itself, so it serves again.</summary>
    public void Remove(string name)
    {
        lock (_lock)
            _heard.RemoveAll(heard => heard.Peer.Name == name);
    }

    private bool IsRecent((HealingPeer Peer, long At) heard) => clock.GetElapsedTime(heard.At) < Remembered;
}
