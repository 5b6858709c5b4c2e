namespace Tenet.Server.Messages;

/// <summary>The work whose waits a member measures.</summary>
internal enum Work
{
    Consensus,
    Append,
    Commit,
    Apply,
    Pool,
    Database,
    Expiry,
}

/// <summary>Work that stands still, in the words of the probes, the log and the findings.</summary>
internal sealed record Stall(Work Work, string Reason, string Advice)
{
    private const string DatabaseDisk = "check the disk of --data-dir";

    /// <summary>A member that is alone writes its log and applies entries on the thread of this loop.</summary>
    public static Stall Consensus { get; } = new(
        Work.Consensus, "the consensus loop stands still, so writes wait", "check the member's disks and CPU. If /livez fails too, restart the member");

    public static Stall Append { get; } = new(
        Work.Append, "the disk of the write-ahead log does not answer, so writes wait", "check the disk of --wal-dir, or else of --data-dir. A restart does not help");

    public static Stall Commit { get; } = new(
        Work.Commit, "new entries are not being committed, so writes wait", "check the disks of the other voters, and the network to them");

    public static Stall Apply { get; } = new(
        Work.Apply, "committed entries are not being applied, so calls wait", $"a snapshot or a very large write ends by itself. Otherwise {DatabaseDisk}");

    public static Stall Pool { get; } = new(
        Work.Pool, "the thread pool of this process is starved, so calls and lease renewals wait", "look for code that blocks threads of the pool, or for a lack of CPU");

    public static Stall Database { get; } = new(
        Work.Database, "the disk of the database does not answer, so calls will wait once the batch in memory is full", $"{DatabaseDisk}. A restart does not help");

    public static Stall Expiry { get; } = new(
        Work.Expiry, "expired leases are not being revoked, so their keys and locks stay", $"{DatabaseDisk}, and the member's CPU. If /livez fails too, restart the member");

    /// <summary>False if the member still serves.</summary>
    public bool BlocksCalls => Work != Work.Database;
}
