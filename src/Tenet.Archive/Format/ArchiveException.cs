using Tenet.Foundation;

namespace Tenet.Archive;

/// <summary>The archive does not have what was asked for.</summary>
internal class ArchiveException(string message) : IOException(message)
{
    /// <summary>The states that may be meant, if the archive cannot tell which one is.</summary>
    public IReadOnlyList<ArchivePoint> Candidates { get; init; } = [];

    /// <summary>The clusters that may be meant, with their points; null if that is not the problem.</summary>
    public string? Clusters { get; init; }
}

/// <summary>An object cannot be read, although it may be sound: the store refuses it, it is gone, or it needs a key or a later program.</summary>
internal sealed class UnreadableObjectException(string path, string message, Exception? cause = null) : IOException(message, cause)
{
    /// <summary>The object, with the place of its store.</summary>
    public string Path => path;

    /// <summary>True if trying again with the same keys and program cannot help.</summary>
    public bool IsLasting => InnerException is null;

    /// <summary>Converts the failure of a store.</summary>
    public static UnreadableObjectException Of(string path, Exception cause) => new(path, $"cannot read {path}: {cause.Message}", cause);

    /// <summary>True if a failure says that an object is damaged or cannot be read.</summary>
    public static bool Blames(Exception failure, ObjectName name) =>
        ((failure as CorruptionException)?.File ?? (failure as UnreadableObjectException)?.Path)?.EndsWith(name.ToString(), StringComparison.Ordinal) == true;
}
