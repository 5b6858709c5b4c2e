namespace Tenet.Archive;

/// <summary>How long requests may stand still, and how they are repeated. Tests shorten the times.</summary>
internal sealed record StoreLimits
{
    /// <summary>A request ends when no byte has moved for this time. The other time limits are multiples of it.</summary>
    public TimeSpan Silence { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The longest pause before the second attempt. It doubles with each further one.</summary>
    public TimeSpan FirstPause { get; init; } = TimeSpan.FromMilliseconds(250);

    /// <summary>The user's number of attempts (<c>AWS_MAX_ATTEMPTS</c>), for every kind of failure.</summary>
    public int? Attempts { get; init; }

    /// <summary>Amazon allows 10,000 parts of at least 5 MB, and Azure 50,000 blocks. With this size, an object can have 160 GB or 800 GB.</summary>
    public int PartBytes { get; init; } = 16 << 20;

    /// <summary>The names in a page of a listing. It is the most that Amazon gives.</summary>
    public int PageNames { get; init; } = 1000;

    /// <summary>Shorter than <see cref="Silence"/>, so that a request that waits for credentials learns why there are none.</summary>
    public TimeSpan TokenServiceSilence => Silence * 0.8;

    /// <summary>
    /// The time that is added after the last byte of an upload. Bytes in the buffers of the other side move unseen, and there are more of them
    /// after a large upload, and they take longer after a slow one.
    /// </summary>
    public TimeSpan Draining(long bytes, TimeSpan sending) => (Silence * Math.Min(2, bytes / (512.0 * 1024))) + sending;

    /// <summary>Amazon sends spaces while it joins the parts of an object. Other stores copy them in silence.</summary>
    public TimeSpan Joining(int parts) => Silence * (6 + (parts / 10.0));

    /// <summary>The pause after so many failures in a row, or null to give up. Chance keeps many readers from coming back together.</summary>
    public TimeSpan? PauseAfter(int failures, FailureKind kind)
    {
        int attempts = Attempts ?? kind switch { FailureKind.Silent => 3, FailureKind.Broken => 5, _ => 6 };
        if (kind == FailureKind.Lasting || failures >= attempts)
            return null;
        double steps = Math.Min(80, Math.Pow(2, kind == FailureKind.Busy ? failures : failures - 1));
        return FirstPause * steps * (0.5 + (Random.Shared.NextDouble() / 2));
    }
}
