namespace Tenet.Archive;

/// <summary>Holds the objects of an archive: a directory, or a bucket of an object store.</summary>
/// <remarks>
/// Names have parts with slashes between them. All methods may wait for the disk or the network, and fail with <see cref="IOException"/>.
/// Several threads call them at once.
/// </remarks>
public interface IArchiveStore
{
    /// <summary>The place of the store, for messages. It has no secrets.</summary>
    string Place { get; }

    /// <summary>The names that begin with a prefix, in ordinal order.</summary>
    IReadOnlyList<string> List(string prefix, CancellationToken cancellation);

    /// <summary>Opens an object for reading.</summary>
    /// <exception cref="FileNotFoundException">There is no such object.</exception>
    Stream Read(string name, CancellationToken cancellation);

    /// <summary>
    /// Creates or replaces an object. It is durable when this returns. If the content or the store fails, the object does not appear, not
    /// even in part.
    /// </summary>
    void Write(string name, Action<Stream> content, CancellationToken cancellation);

    /// <summary>Deletes an object. Does nothing if it does not exist.</summary>
    void Delete(string name, CancellationToken cancellation);
}
