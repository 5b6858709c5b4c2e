using Tenet.State.Backends;

namespace Tenet.State.Apply;

/// <summary>The maximum size of the database (docs/spec/api.md, 2.6). Any thread.</summary>
/// <param name="backend">The backend.</param>
/// <param name="configuredBytes">The configured size: 0 for <see cref="DefaultBytes"/>, negative for no limit.</param>
/// <param name="mode">What counts.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class Quota(Backend backend, long configuredBytes, QuotaMode mode)
{
    /// <summary>The default maximum size.</summary>
    public const long DefaultBytes = 2L << 30;

    /// <summary>The cost of a lease.</summary>
    public const long LeaseCost = 64;

    /// <summary>Creates a quota for the size of the file.</summary>
    public Quota(Backend backend, long configuredBytes)
        : this(backend, configuredBytes, QuotaMode.File)
    {
    }

    /// <summary>The maximum size in bytes; negative for no limit.</summary>
    public long Bytes { get; } = configuredBytes == 0 ? DefaultBytes : configuredBytes;

    /// <summary>The size that counts now, in bytes. It includes the revisions that wait for a commit.</summary>
    public long UsedBytes => mode switch
    {
        QuotaMode.InUse when IgnoresHeldPages => backend.NeededBytes,
        QuotaMode.InUse => backend.Expected.InUse,
        _ => backend.Expected.Size,
    };

    /// <summary>True if what a compaction frees counts as free at once, also while a snapshot is being sent.</summary>
    internal bool IgnoresHeldPages { get; init; }

    /// <summary>Gets the part of <see cref="UsedBytes"/> that only a further write can free. It is asked only when the quota is nearly full.</summary>
    internal Func<long> ExemptBytes { get; set; } = static () => 0;

    /// <summary>True if a tenth of the quota is free, so that an alarm that is cleared now is not raised again soon.</summary>
    public bool HasSpace => Bytes < 0 || IsBelow(Bytes - (Bytes / 10));

    /// <summary>True if a request with this cost is within the quota.</summary>
    public bool Allows(long cost) => Bytes < 0 || cost == 0 || IsBelow(Bytes - cost);

    private bool IsBelow(long bytes) => UsedBytes < bytes || UsedBytes - ExemptBytes() < bytes;
}
