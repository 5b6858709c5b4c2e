using System.Globalization;

namespace Tenet.Client.Past.Moments;

/// <summary>A past state as people name it: by a point, a revision, a time, or how long ago it was.</summary>
/// <param name="Text">What was typed, with single spaces.</param>
internal sealed record PastMoment(string Text)
{
    private readonly long _typedAt = TimeProvider.System.GetTimestamp();

    /// <summary>Null unless a point was typed.</summary>
    public PastPoint? Point { get; init; }

    /// <summary>The revision, also that of a point. Null for a time or a duration.</summary>
    public long? Revision { get; init; }

    /// <summary>The time, also that which a duration means by this machine's clock. Null for a revision or a point.</summary>
    public DateTimeOffset? Time { get; init; }

    /// <summary>How long ago the moment is by now. Null unless a duration was typed.</summary>
    public TimeSpan? Ago { get => field + TimeProvider.System.GetElapsedTime(_typedAt); init; }

    public static PastMoment Of(long revision) => new(revision.ToString(CultureInfo.InvariantCulture)) { Revision = revision };

    public static PastMoment Of(DateTimeOffset time) => new(time.ToString("O", CultureInfo.InvariantCulture)) { Time = time };
}
