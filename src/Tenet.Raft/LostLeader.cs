namespace Tenet.Raft;

/// <summary>A leadership that nobody meant to end. Members tell each other of those in elections. Raft ignores them, here and in etcd.</summary>
/// <param name="Id">The member that led.</param>
/// <param name="Term">The term in which it led.</param>
/// <param name="AgeSeconds">The time since then. Clocks need not agree on that.</param>
internal readonly record struct LostLeader(ulong Id, ulong Term, uint AgeSeconds);
