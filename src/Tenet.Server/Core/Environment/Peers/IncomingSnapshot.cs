namespace Tenet.Server.Peers;

/// <summary>
/// A snapshot that a leader sends. Its database is written to disk in pieces, and Raft gets the message once the database is durable. Disposing it
/// before <see cref="Complete"/> deletes what was received.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract class IncomingSnapshot : IDisposable
{
    /// <summary>Writes the next bytes of the database.</summary>
    /// <exception cref="IOException">Writing to the disk failed.</exception>
    public abstract void Write(ReadOnlySpan<byte> bytes);

    /// <summary>Syncs the fully received database, renames it to its final name, and passes the message to Raft.</summary>
    /// <exception cref="IOException">Writing to the disk failed.</exception>
    public abstract void Complete();

    /// <inheritdoc/>
    public abstract void Dispose();
}
