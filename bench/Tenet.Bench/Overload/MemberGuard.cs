namespace Tenet.Bench.Overload;

/// <summary>Follows the memory of the members during a load, and notices when one ends.</summary>
/// <param name="members">The members.</param>
/// <param name="stopMebibytes">Above this a member is killed, before it takes the machine's memory.</param>
internal sealed class MemberGuard(IReadOnlyList<BenchServer> members, double stopMebibytes)
{
    private const int SampleMilliseconds = 10;

    /// <summary>The most memory that any member had, without mapped files.</summary>
    public double PeakMebibytes { get; private set; }

    /// <summary>"lived", "stopped" if a member was killed for its memory, or "crashed".</summary>
    public string Fate { get; private set; } = "lived";

    /// <summary>Ends when it is told to, or when a member has ended.</summary>
    public Task RunAsync(CancellationToken stop) => Task.Factory.StartNew(() => Run(stop), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    /// <summary>Runs until the work ends, and fails if that does.</summary>
    public async Task RunBesideAsync(Task work)
    {
        using CancellationTokenSource stop = new();
        Task watching = RunAsync(stop.Token);
        try
        {
            await work;
        }
        finally
        {
            await stop.CancelAsync();
            await watching;
        }
    }

    private static double Mebibytes(BenchServer member)
    {
        try
        {
            return member.AnonymousMebibytes;
        }
        catch (Exception failure) when (failure is IOException or InvalidOperationException)
        {
            // The process is ending.
            return 0;
        }
    }

    private void Run(CancellationToken stop)
    {
        do
        {
            PeakMebibytes = Math.Max(PeakMebibytes, members.Max(Mebibytes));
            if (PeakMebibytes > stopMebibytes)
            {
                Fate = "stopped";
                foreach (BenchServer member in members)
                    member.Process.Kill();
                return;
            }

            if (members.Any(static member => member.Process.HasExited))
            {
                Fate = "crashed";
                return;
            }
        }
        while (!stop.WaitHandle.WaitOne(SampleMilliseconds));
    }
}
