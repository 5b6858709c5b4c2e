namespace Tenet.Foundation;

/// <summary>
/// Stored bytes differ from what was written. The exception names the file, the offset, and what was expected and found. Code that throws
/// it repairs nothing.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class CorruptionException : IOException
{
    /// <summary>Creates the exception.</summary>
    public CorruptionException(string file, long offset, string expected, string found)
        : base($"{file} is corrupt at offset {offset}: expected {expected}, found {found}")
    {
        File = file;
        Offset = offset;
        Expected = expected;
        Found = found;
    }

    /// <summary>The damaged file.</summary>
    public string File { get; }

    /// <summary>The offset in the file, in bytes.</summary>
    public long Offset { get; }

    /// <summary>The expected content.</summary>
    public string Expected { get; }

    /// <summary>The content that was found.</summary>
    public string Found { get; }
}
