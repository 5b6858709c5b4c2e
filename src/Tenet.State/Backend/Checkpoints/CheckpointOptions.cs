using Tenet.Foundation.Logging;

namespace Tenet.State.Backends.Checkpoints;

/// <summary>Where and when a backend keeps a checkpoint.</summary>
/// <param name="Path">The file.</param>
/// <param name="DatabaseBytesMin">A smaller database needs none, because it is read in no time.</param>
/// <param name="Log">Learns why a start is slow.</param>
internal sealed record CheckpointOptions(string Path, long DatabaseBytesMin, ILog Log)
{
    public const string FileName = "checkpoint";

    /// <summary>False if nothing has to survive a power failure.</summary>
    public bool Syncs { get; init; } = true;

    /// <summary>A file that is being written, and then takes the place of the checkpoint.</summary>
    public string NextPath => Path + ".tmp";

    /// <summary>The checkpoint of a database that may be damaged. No member reads it, but a salvage learns from it what the lost records were.</summary>
    public string DroppedPath => Path + ".dropped";

    /// <summary>The summaries in the order of the database's pages, during a scan.</summary>
    public string UnsortedPath => Path + ".unsorted.tmp";

    /// <summary>The size at which a block ends. Like the other sizes it follows the smallest database, which simulations lower.</summary>
    public int BlockBytes => (int)Math.Clamp(DatabaseBytesMin / 1024, 64, 32 << 10);

    /// <summary>The least that a rewrite reads with each commit. A smaller file is not rewritten.</summary>
    public long StepBytes => 32L * BlockBytes;

    /// <summary>The disk space that must stay free: enough for two segments of the log and a large commit.</summary>
    public long ReserveBytes => 8 * DatabaseBytesMin;
}
