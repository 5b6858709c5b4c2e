using System.Globalization;

namespace Tenet.Archive;

/// <summary>A moment in the history of a cluster.</summary>
/// <param name="Index">The last entry that was applied then.</param>
/// <param name="Revision">The revision of the keys.</param>
/// <param name="Time">The time, by the clock of the member that noted it. Times need not rise with indexes.</param>
internal readonly record struct ArchivePoint(ulong Index, long Revision, DateTimeOffset Time)
{
    /// <summary>A time as messages have it.</summary>
    public static string Text(DateTimeOffset time) => time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);

    /// <summary>As messages have it.</summary>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"revision {Revision} of {Text(Time)}");
}

/// <summary>Tells when the entries since the mark before were applied.</summary>
/// <param name="Point">The state after them.</param>
/// <param name="IsTimed">
/// True if they became current just before its time. Otherwise they did so at some unknown time since the mark before: the member applied them late, or its
/// clock jumped.
/// </param>
internal readonly record struct ArchiveMark(ArchivePoint Point, bool IsTimed);
