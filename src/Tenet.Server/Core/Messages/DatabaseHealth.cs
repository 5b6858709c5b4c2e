using Tenet.Server.Threads;

namespace Tenet.Server.Messages;

/// <summary>Whether the member's database is sound, and what the loops may do while it is not. Any thread.</summary>
internal sealed class DatabaseHealth(MemberOptions options, WakeSignal healing)
{
    /// <summary>A member with a damaged database keeps this many times the catch-up bytes of its log, which it has to read again at its next start.</summary>
    private const int UnsavedFactor = 4;

    private const int OffersMax = 8;

    private readonly MemoryPlan _memory = MemoryPlan.Of(options);
    private volatile string? _damage;
    private volatile bool _hasUnhealedDamage;
    private volatile bool _isTrusted = true;
    private volatile bool _isAwaited;
    private volatile bool _isOwed;
    private long _unsavedBytes;
    private ulong _snapshotIndex;

    /// <summary>False if the member runs on its log alone, with a stand-in that holds only the membership.</summary>
    public bool IsOpen { get; private set; } = true;

    /// <summary>What is wrong with it; null if nothing is known.</summary>
    public string? Damage => _damage;

    /// <summary>False if even what can be read may be wrong.</summary>
    public bool IsTrusted
    {
        get => _isTrusted;
        set => _isTrusted = value;
    }

    /// <summary>True if damage was found with healing off.</summary>
    public bool HasUnhealedDamage => _hasUnhealedDamage;

    /// <summary>True once damage was found, also with healing off.</summary>
    public bool IsDamaged => _damage is not null || _hasUnhealedDamage;

    /// <summary>A commit that meets a damaged page stops the member.</summary>
    public bool MayCompact => !IsDamaged;

    /// <summary>True while a database is on its way. No Raft snapshot is written then, because the database must not be older than the last one.</summary>
    public bool IsAwaited
    {
        get => _isAwaited;
        set => _isAwaited = value;
    }

    /// <summary>True if a follower needs this leader's database, which is damaged. Every failed attempt to send it sets this again.</summary>
    public bool IsOwed
    {
        get => _isOwed;
        set => _isOwed = value;
    }

    /// <summary>Databases of peers that have arrived and wait to be examined.</summary>
    public Mailbox<OfferedDatabase> Offers { get; } = new(healing, OffersMax);

    /// <summary>The index of the last Raft snapshot on disk. Written by the apply loop.</summary>
    public ulong SnapshotIndex => Volatile.Read(ref _snapshotIndex);

    /// <summary>The bytes of the entries after that snapshot. Written by the apply loop.</summary>
    public long UnsavedBytes => Volatile.Read(ref _unsavedBytes);

    /// <summary>True if the entries that no Raft snapshot covers are more than a member with a damaged database keeps.</summary>
    public bool IsLogFull => UnsavedBytes > UnsavedFactor * _memory.CatchUpBytes;

    /// <summary>
    /// True if the log stays whole, in memory and on disk. A damaged database cannot be sent in its place, and the peer that has the only sound one
    /// may lag.
    /// </summary>
    public bool KeepsLog => _damage is not null && !IsLogFull;

    public bool HoldsSnapshots => !IsOpen || IsAwaited || KeepsLog;

    /// <summary>True if the log has grown as far as it may without a database. The member still votes.</summary>
    public bool RefusesEntries => !IsOpen && !IsAwaited && IsLogFull;

    /// <summary>Sets what the start has found. Called before any loop exists.</summary>
    public void Begin(string? damage)
    {
        _damage = damage;
        _isTrusted = IsOpen = damage is null;
    }

    /// <summary>The database is damaged. The member goes on, and serves what it can read.</summary>
    public void ReportDamage(string damage)
    {
        _hasUnhealedDamage = !options.SelfHeal;
        if (!options.SelfHeal || _damage is not null)
            return;
        _damage = damage;
        healing.Set();
    }

    /// <summary>A leader's database has taken the place of this member's, and of its damage.</summary>
    public void ReportInstalled()
    {
        _hasUnhealedDamage = false;
        _damage = _isTrusted ? null : _damage;
        healing.Set();
    }

    /// <returns>False if that was known.</returns>
    public bool ReportOwed()
    {
        bool isNew = !_isOwed;
        _isOwed = true;
        healing.Set();
        return isNew;
    }

    public void ReportSnapshot(ulong index) => Volatile.Write(ref _snapshotIndex, index);

    public void ReportUnsaved(long bytes) => Volatile.Write(ref _unsavedBytes, bytes);
}

/// <summary>A peer's database in a file beside this member's.</summary>
/// <param name="Path">The file.</param>
/// <param name="From">The peer.</param>
internal sealed record OfferedDatabase(string Path, ulong From);
