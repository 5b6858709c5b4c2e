using Tenet.Protocol.Findings;

namespace Tenet.Server.Findings;

/// <summary>Follows a counter of bad events. They are a problem while they go on, and worth knowing for a while longer.</summary>
internal sealed class RisingCounter
{
    private static readonly TimeSpan Fresh = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Remembered = TimeSpan.FromHours(1);

    private TimeSpan? _roseAt;

    public long Count { get; private set; }

    /// <returns>The level of the finding, and the age of the last event in words; null if there was none lately.</returns>
    public (string Level, string Age)? Follow(long count, TimeSpan now)
    {
        if (count > Count)
            _roseAt = now;
        Count = count;
        if (now - _roseAt is not { } age || age >= Remembered)
            return null;
        return age < Fresh ? (Levels.Warning, "in the last minute") : (Levels.Info, $"{Phrases.Duration(age)} ago");
    }
}
