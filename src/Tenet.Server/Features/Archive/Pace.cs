using Tenet.Server.Messages;
using Tenet.State.Mvcc;

namespace Tenet.Server.Features.Archive;

/// <summary>Rests within work that cannot be split into turns, so that it takes a fifth of a core. One piece of work, on a thread that may block.</summary>
/// <param name="member">The member.</param>
/// <param name="restsMax">After so much rest the work goes on at full speed.</param>
internal sealed class Pace(LocalMember member, TimeSpan restsMax) : IParallelRunner
{
    /// <summary>The work between two rests.</summary>
    public static readonly TimeSpan Slice = TimeSpan.FromMilliseconds(1);

    private const int RestFactor = 4;

    /// <summary>Long work has mostly waited for the store.</summary>
    private static readonly TimeSpan RestMax = TimeSpan.FromMilliseconds(20);

    private TimeSpan _workingSince = member.Now;
    private TimeSpan _rested;

    int IParallelRunner.Parallelism => 1;

    public static TimeSpan RestAfter(TimeSpan work) => TimeSpan.FromTicks(Math.Min(RestFactor * work.Ticks, RestMax.Ticks));

    /// <summary>Sleeps if a slice is used up. The caller must hold no lock that clients need. A simulated clock stands still meanwhile, so there it never sleeps.</summary>
    public void Rest()
    {
        TimeSpan began = member.Now;
        if (began - _workingSince < Slice || _rested >= restsMax || member.StoppingToken.IsCancellationRequested)
            return;
        Thread.Sleep(RestAfter(began - _workingSince));
        _workingSince = member.Now;
        _rested += _workingSince - began;
    }

    void IParallelRunner.Run(int count, Action<int> job)
    {
        for (int i = 0; i < count; i++)
        {
            job(i);
            Rest();
        }
    }
}
