using Tenet.Raft;

namespace Tenet.Server.Messages;

/// <summary>The leaders that the cluster has lost lately, one for each term. The consensus loop adds to them, and any thread reads.</summary>
internal sealed class LostLeaders(TimeProvider clock)
{
    /// <summary>That of etcd's alert for leader changes.</summary>
    public static readonly TimeSpan Window = TimeSpan.FromMinutes(15);

    /// <summary>The newest are kept.</summary>
    public const int CountMax = 16;

    private volatile Loss[] _losses = [];

    private TimeSpan Now => clock.GetElapsedTime(0);

    /// <summary>Ages are rounded up, so a loss that goes from member to member does not stay young.</summary>
    public LostLeader[] Recent()
    {
        Loss[] losses = _losses;
        TimeSpan now = Now;
        return [.. losses.Where(loss => now - loss.At < Window).Select(loss => new LostLeader(loss.Id, loss.Term, (uint)Math.Ceiling((now - loss.At).TotalSeconds)))];
    }

    public void Add(params IReadOnlyList<LostLeader> told)
    {
        TimeSpan now = Now;
        IEnumerable<Loss> news = told.Take(CountMax).Select(lost => new Loss(lost.Id, lost.Term, now - TimeSpan.FromSeconds(lost.AgeSeconds)));
        _losses = [.. _losses.Concat(news).DistinctBy(static loss => loss.Term).OrderByDescending(static loss => loss.At).Take(CountMax)];
    }

    private readonly record struct Loss(ulong Id, ulong Term, TimeSpan At);
}
