namespace Tenet.Wal;

/// <summary>The result of <see cref="FilePurger"/>.</summary>
/// <param name="Removed">The paths of the deleted files, oldest first.</param>
/// <param name="StoppedAt">The path of a locked file that ended the operation; null if there was none.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PurgeResult(IReadOnlyList<string> Removed, string? StoppedAt);
