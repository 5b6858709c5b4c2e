using Tenet.Foundation.Logging;
using Tenet.Protocol.Accounting;
using Tenet.Server.Messages;
using Tenet.State.Alarms;
using Tenet.State.Auth;
using Tenet.State.Leases;
using Tenet.State.Mvcc;

namespace Tenet.Server.Apply;

/// <summary>The memory that grows with what clients store: key index, leases, users and alarms. What they leave is the budget of the clients.</summary>
internal sealed class StateMemory(
    ILog log, MemoryBudget budget, MemoryPlan plan, DefaultShare share, MvccStore store, Lessor lessor, AuthStore auth, AlarmStore alarms, WriteOutcomes outcomes)
{
    private const int AlarmBytes = 128;
    private const long StepBytes = 256 * 1024;

    private long _revocationBytes;
    private long _fullLease;
    private long _budgetedBytes;
    private long _budgetedOutcomes;
    private long _budgetedHeap = plan.FirstHeapBytes;
    private long _ceiling = plan.StateBytesCeiling;
    private bool _hasWarned;

    public MemoryPlan Plan => plan;

    /// <summary>An estimate of what a restart would need now. Any thread.</summary>
    public long Bytes => store.MemoryBytes + store.PrunedBytes + lessor.MemoryBytes + auth.MemoryBytes + alarms.All.Count * AlarmBytes;

    /// <summary>The deletions that a compaction has kept go only after a further write, so they must not keep that write out.</summary>
    public long ExemptBytes => Math.Min(store.KeptDeletions().MemoryBytes, plan.DeletionReserve / 2);

    /// <summary>True if the state may not grow. The expiry of a lease cannot be refused, so the memory to delete its keys stays free too.</summary>
    public bool IsFull
    {
        get
        {
            long bytes = Bytes;
            long excess = bytes - plan.StateBytesMax;
            return (excess > 0 && excess > ExemptBytes) || Volatile.Read(ref _revocationBytes) > plan.FreeBeside(bytes);
        }
    }

    /// <summary>The lease that takes no more keys; 0 if there is none.</summary>
    public long FullLease => Volatile.Read(ref _fullLease);

    /// <summary>The most that one request can get.</summary>
    public long Free => plan.FreeBeside(Bytes);

    /// <summary>
    /// True if entries have outrun this member's compaction. The member that admitted them has finished its own, so they will fit here too. Called by the
    /// apply loop before each entry.
    /// </summary>
    public bool OutrunsCompaction() => Bytes > _ceiling && store.HasCompactionWork && store.History().MemoryBytes > plan.DeletionReserve / 2;

    /// <summary>Called by the apply loop after each of its turns, which also follow compactions.</summary>
    public void Update()
    {
        long bytes = Bytes;
        bool hasChanged = Math.Abs(bytes - _budgetedBytes) >= StepBytes || plan.HeapBytes != _budgetedHeap || outcomes.Bytes != _budgetedOutcomes;
        if (hasChanged || _fullLease != 0)
            UpdateLargestLease();
        if (!hasChanged)
            return;
        (_budgetedBytes, _budgetedHeap, _ceiling) = (bytes, plan.HeapBytes, plan.StateBytesCeiling);
        share.OnGrown(plan, bytes);

        // The outcomes of writes shrink the clients' budget. They are no state, so that no write is refused because of them.
        _budgetedOutcomes = outcomes.Bytes;
        budget.Share = plan.BudgetBeside(bytes + _budgetedOutcomes);
        long most = plan.StateBytesMax;
        if (!_hasWarned && bytes > most / 4 * 3)
        {
            log.Warn(
                "keys, revisions and leases use most of the memory limit; new ones will be refused",
                new LogField("bytes", bytes),
                new LogField("refused-above-bytes", most),
                new LogField("advice", "raise the memory limit of all members, or run 'tenetctl usage' for the commands that free memory"));
        }

        _hasWarned = bytes > (_hasWarned ? most / 2 : most / 4 * 3);
    }

    /// <summary>One lease is stopped at half of the free memory, so that other clients can still write.</summary>
    private void UpdateLargestLease()
    {
        (long id, long attachedBytes) = lessor.Largest();
        // This covers the fixed part of a deletion too, because an attachment has more than a third of it.
        long revocationBytes = WriteCost.KeyCopies * attachedBytes;
        Volatile.Write(ref _revocationBytes, revocationBytes);
        Volatile.Write(ref _fullLease, revocationBytes > Free / 2 ? id : 0);
    }
}
