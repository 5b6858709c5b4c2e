namespace Tenet.Archive;

/// <summary>The objects of an archive: a store, and the keys for what is in it. Any thread.</summary>
internal sealed class ArchiveObjects(IArchiveStore store, ArchiveKeys? keys = null)
{
    /// <summary>Follows the name of an object while a restore looks for its writer (docs/spec/archive.md, 9).</summary>
    public const string Aside = ".aside";

    private int _unencryptedRead;

    /// <summary>The number of copies and objects with entries that were opened and are not encrypted, although there is a key.</summary>
    public int UnencryptedRead => Volatile.Read(ref _unencryptedRead);

    public IArchiveStore Store => store;

    public ArchiveKeys Keys { get; } = keys ?? ArchiveKeys.None;

    /// <summary>The objects among these names that are set aside.</summary>
    public static IEnumerable<ObjectName> AsideIn(IEnumerable<string> names) =>
        names.Where(static name => name.EndsWith(Aside, StringComparison.Ordinal)).Select(static name => ObjectName.Parse(name[..^Aside.Length])).OfType<ObjectName>();

    /// <summary>An object in a message.</summary>
    public string PathOf(string name) => $"{store.Place.TrimEnd('/')}/{name}";

    /// <summary>The objects whose names begin with a prefix.</summary>
    /// <exception cref="IOException">The store does not answer.</exception>
    public IEnumerable<ObjectName> List(string prefix, CancellationToken cancellation) => store.List(prefix, cancellation).Select(ObjectName.Parse).OfType<ObjectName>();

    /// <summary>Writes an object, encrypted if there is a key.</summary>
    public void Write(ObjectName name, ObjectHeader header, Action<Stream> body, CancellationToken cancellation) =>
        store.Write(name.ToString(), target => ArchiveObject.Write(target, name.ToString(), header, Keys, body), cancellation);

    /// <summary>Writes an object that has no data of users, so that it can be read without a key.</summary>
    public void WriteClear(string name, byte[] body, CancellationToken cancellation) =>
        store.Write(name, target => ArchiveObject.Write(target, name, new ObjectHeader(), ArchiveKeys.None, content => content.Write(body)), cancellation);

    /// <exception cref="Foundation.CorruptionException">It is not an object of an archive.</exception>
    /// <exception cref="UnreadableObjectException">The store does not give it, or it needs another key or a later program.</exception>
    public ArchiveObject Open(ObjectName name, CancellationToken cancellation) => Open(name.ToString(), () => Read(name.ToString(), cancellation));

    /// <summary>Gets the bytes of an object, also while it is set aside.</summary>
    public Stream Read(string name, CancellationToken cancellation)
    {
        try
        {
            return store.Read(name, cancellation);
        }
        catch (FileNotFoundException)
        {
            if (store.List(name + Aside, cancellation).Count == 0)
                throw;
            return store.Read(name + Aside, cancellation);
        }
    }

    /// <summary>Opens an object whose bytes come from elsewhere.</summary>
    public ArchiveObject Open(string name, Func<Stream> fetch)
    {
        Stream source;
        try
        {
            source = fetch();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw UnreadableObjectException.Of(PathOf(name), failure);
        }

        ArchiveObject content = ArchiveObject.Open(source, name, PathOf(name), Keys);
        if (!content.IsEncrypted && Keys.CurrentId is not null && ObjectName.Parse(name) is not null)
            Interlocked.Increment(ref _unencryptedRead);
        return content;
    }
}
