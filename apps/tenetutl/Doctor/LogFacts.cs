using Tenet.Protocol.Etcdserverpb;
using Tenet.Raft;
using Tenet.Wal;

namespace Tenet.Utl.Doctor;

/// <summary>The content of the log, as far as it could be read.</summary>
internal sealed class LogFacts
{
    /// <summary>True if the log was read completely.</summary>
    public bool IsWhole { get; set; } = true;

    public int Segments { get; set; }

    /// <summary>The IDs of the member and its cluster.</summary>
    public Metadata? Identity { get; set; }

    public HardState HardState { get; set; }

    /// <summary>The snapshot records, in order.</summary>
    public List<WalSnapshot> Snapshots { get; } = [];

    public TermRuns Terms { get; } = new();

    /// <summary>Entries that may change the membership, in order.</summary>
    public List<Entry> MembershipEntries { get; } = [];

    /// <summary>Entries that need a version after 3.5: index, kind and version.</summary>
    public List<(ulong Index, string Kind, Version Version)> NewerEntries { get; } = [];

    /// <summary>The index of the last entry of API version 2; 0 if there is none.</summary>
    public ulong LastVersion2Entry { get; set; }

    /// <summary>The newest snapshot that a start can use: committed and recorded in the log.</summary>
    public WalSnapshot Start { get; set; } = WalSnapshot.Beginning;

    /// <summary>The last index in the log: of an entry or of a later snapshot.</summary>
    public ulong LastIndex => Math.Max(Terms.Last, Snapshots.Count == 0 ? 0 : Snapshots.Max(static snapshot => snapshot.Index));
}
