using System.Diagnostics;
using Tenet.Bench.Kubernetes;

namespace Tenet.Bench.Fleet;

/// <summary>The agents of a cluster, spread evenly over its members. They run on the caller's thread, and only during its calls.</summary>
internal sealed class Crowd(TlsCluster cluster) : IDisposable
{
    private const int TickMilliseconds = 20;
    private static readonly TimeSpan EventInterval = TimeSpan.FromSeconds(5);

    private readonly OpenSsl _tls = new(cluster.ClientFiles);
    private readonly Epoll _sockets = new();
    private readonly List<Agent> _agents = [];
    private readonly List<long> _announced = [];

    public IReadOnlyList<Agent> Agents => _agents;

    public int In => _agents.Count(static agent => agent.IsIn);

    /// <summary>The most memory that a member had during <see cref="Hold"/> and <see cref="Join"/>, without mapped files.</summary>
    public double PeakMebibytes { get; private set; }

    /// <summary>The writes to the shared prefix that were not answered.</summary>
    public int FailedWrites { get; private set; }

    public int MissedEvents =>
        _agents.Where(static agent => agent.JoinedRevision != 0).Sum(agent => Math.Max(0, _announced.Count(revision => revision > agent.JoinedRevision) - agent.Events));

    /// <summary>Starts as many agents as <paramref name="started"/> says for the time that has passed, until <paramref name="count"/> are in.</summary>
    public TimeSpan Join(int count, Func<TimeSpan, int> started, TimeSpan limit)
    {
        long began = Stopwatch.GetTimestamp();
        return Run(limit, () =>
        {
            int wanted = Math.Min(count, started(Stopwatch.GetElapsedTime(began)));
            for (int number = _agents.Count; number < wanted; number++)
                _agents.Add(new Agent(number, new Uri(cluster.ClientUrls[number % cluster.Size]).Port, _tls, _sockets));
            NoteMemory();
            return In == count;
        });
    }

    /// <summary>Lets time pass, with an event every five seconds.</summary>
    public void Hold(TimeSpan time)
    {
        for (TimeSpan passed = default; passed < time; passed += EventInterval)
        {
            Announce();
            Run(EventInterval, () =>
            {
                NoteMemory();
                return false;
            });
        }
    }

    /// <summary>Writes one more event, and waits until all agents have all events.</summary>
    public void Settle()
    {
        Announce();
        Run(EventInterval, () => FailedWrites == 0 && MissedEvents == 0);
    }

    /// <summary>Serves the agents until a condition holds, and tells how long that took.</summary>
    public TimeSpan Run(TimeSpan limit, Func<bool> isDone)
    {
        long began = Stopwatch.GetTimestamp();
        while (!isDone() && Stopwatch.GetElapsedTime(began) < limit)
        {
            long now = Environment.TickCount64;
            foreach (Agent agent in _agents)
                agent.Tick(now);
            do
                _sockets.Wait(TickMilliseconds, number => _agents[number].Turn(readable: true));
            while (Environment.TickCount64 < now + TickMilliseconds);
        }

        return Stopwatch.GetElapsedTime(began);
    }

    public void Dispose()
    {
        foreach (Agent agent in _agents)
            agent.Dispose();
        _sockets.Dispose();
        _tls.Dispose();
    }

    private void NoteMemory() => PeakMebibytes = Math.Max(PeakMebibytes, Usage.LargestMebibytes(cluster));

    private void Announce()
    {
        FailedWrites++;
        _agents.Find(static agent => agent.IsIn)?.Announce(revision =>
        {
            FailedWrites--;
            _announced.Add(revision);
        });
    }
}
