using Tenet.Foundation;

namespace Tenet.Server.Peers;

/// <summary>How far a member's Raft has come. It is published before any message that rests on it is sent.</summary>
/// <param name="Term">Its term.</param>
/// <param name="Last">Its last entry.</param>
/// <param name="Committed">The last entry that it knows to be committed.</param>
/// <param name="ChangeIndex">No entry after this index changes the membership.</param>
internal readonly record struct LogPosition(ulong Term, EntryId Last, EntryId Committed, ulong ChangeIndex);
