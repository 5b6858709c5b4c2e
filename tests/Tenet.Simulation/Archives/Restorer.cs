using Tenet.Archive;
using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Offline.Archives;
using Tenet.Offline.Output;
using Tenet.Simulation.Worlds;

namespace Tenet.Simulation.Archives;

/// <summary>One restore as <c>tenetutl</c> makes it, on the caller's thread and with a clock that is right.</summary>
/// <param name="now">The world's time.</param>
internal sealed class Restorer(long now) : TimeProvider, ILog
{
    /// <summary>True if the user was told that the archive ends before the wanted time.</summary>
    public bool HasWarnedOfEnd { get; private set; }

    /// <exception cref="IOException">It is refused.</exception>
    public ArchivePoint Build(ArchiveObjects archive, ArchiveCatalog catalog, ArchiveTarget target, IFileSystem files, string path) =>
        new ArchivedDatabase(files, this, NoProgress.Instance) { IsGentle = true, Clock = this }.Build(archive, catalog, target, path, default);

    public override DateTimeOffset GetUtcNow() => SimClock.DateOf(now);

    public bool IsEnabled(LogLevel level) => level >= LogLevel.Warn;

    public void Write(LogLevel level, string? logger, string message, ReadOnlySpan<LogField> fields) => HasWarnedOfEnd |= message.StartsWith("the archive ends with", StringComparison.Ordinal);
}
