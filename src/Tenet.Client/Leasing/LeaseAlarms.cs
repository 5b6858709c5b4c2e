using Tenet.Client.Calls;

namespace Tenet.Client;

/// <summary>
/// Ends kept leases whose renewal was not answered in time. It uses a thread of its own and not a timer: timers run on the thread pool, and a pool
/// that is blocked is a usual reason why renewals stop. The thread runs only while the process has leases.
/// </summary>
internal static class LeaseAlarms
{
    private static readonly object s_monitor = new();
    private static readonly Dictionary<KeptLease, long> s_deadlines = [];
    private static long s_wakeAt = long.MaxValue;
    private static bool s_runs;

    /// <summary>Sets or moves the alarm of a lease. It rings after this much real time; the lease then checks its own clock.</summary>
    public static void Set(KeptLease lease, long milliseconds)
    {
        long deadline = TimeProvider.System.Milliseconds() + milliseconds;
        lock (s_monitor)
        {
            s_deadlines[lease] = deadline;
            if (deadline < s_wakeAt)
                Monitor.Pulse(s_monitor);
            if (s_runs)
                return;
            new Thread(Run) { IsBackground = true, Name = "Tenet leases" }.UnsafeStart();
            s_runs = true;
        }
    }

    public static void Remove(KeptLease lease)
    {
        lock (s_monitor)
            s_deadlines.Remove(lease);
    }

    private static void Run()
    {
        while (WaitForDue() is { } due)
        {
            // A thread for each, so that the callbacks of one owner cannot delay the alarm of another.
            foreach (KeptLease lease in due.Where(static lease => lease.ConfirmAlarm()))
                new Thread(lease.Expire) { IsBackground = true, Name = "Tenet lost lease" }.UnsafeStart();
        }
    }

    /// <returns>The leases whose deadline has passed; null if there are no leases, and the thread ends.</returns>
    private static KeptLease[]? WaitForDue()
    {
        lock (s_monitor)
        {
            while (s_deadlines.Count > 0)
            {
                long now = TimeProvider.System.Milliseconds();
                s_wakeAt = s_deadlines.Values.Min();
                if (s_wakeAt > now)
                {
                    Monitor.Wait(s_monitor, (int)Math.Min(s_wakeAt - now, int.MaxValue));
                    continue;
                }

                KeptLease[] due = [.. s_deadlines.Where(each => each.Value <= now).Select(static each => each.Key)];
                Array.ForEach(due, static lease => s_deadlines.Remove(lease));
                return due;
            }

            s_runs = false;
            return null;
        }
    }
}
