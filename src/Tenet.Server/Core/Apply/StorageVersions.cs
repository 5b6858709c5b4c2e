using System.Text;
using Tenet.State.Backends;

namespace Tenet.Server.Apply;

/// <summary>
/// The schema version of the backend (docs/spec/storage.md, 5.9): the value of <c>storageVersion</c> in bucket <c>meta</c>. If that is missing, the
/// version is 3.5, provided that the term of the last entry is stored.
/// </summary>
internal sealed class StorageVersions(Backend backend)
{
    private volatile string _stored = Read(backend);

    /// <summary>The newest schema this member knows.</summary>
    public static readonly Version Newest = new(3, 7, 0);

    private static readonly Version Unmarked = new(3, 5, 0);
    private static readonly byte[] Key = "storageVersion"u8.ToArray();

    /// <summary>The stored version text, or empty. The Snapshot call reports it to clients.</summary>
    public string Stored => _stored;

    /// <summary>The version, or null if it cannot be determined.</summary>
    public Version? Detect()
    {
        string stored = Stored;
        if (stored.Length > 0)
            return Version.TryParse(stored, out Version? version) ? version : null;
        return backend.ConsistentTerm > 0 ? Unmarked : null;
    }

    /// <summary>The reason why a backend of this version cannot be opened, or null (docs/spec/storage.md, 5.9).</summary>
    public static string? Validate(Version detected)
    {
        if (detected.Major != Newest.Major)
            return "changing major storage version is not supported";
        return detected.Minor > Newest.Minor ? $"version \"{detected.ToString(3)}\" is not supported" : null;
    }

    /// <summary>Writes the version down; apply thread. Below 3.6 there is no such record.</summary>
    public void Store(string version)
    {
        if (Version.Parse(version) < new Version(3, 6, 0))
            backend.Delete(Bucket.Meta, Key);
        else
            backend.Put(Bucket.Meta, Key, Encoding.UTF8.GetBytes(version));
        _stored = Read(backend);
    }

    /// <summary>The backend's file has been replaced; apply thread.</summary>
    public void Reload() => _stored = Read(backend);

    private static string Read(Backend backend)
    {
        using BackendRead read = backend.OpenRead();
        return read.TryGet(Bucket.Meta, Key, out ReadOnlySpan<byte> text) ? Encoding.UTF8.GetString(text) : "";
    }
}
