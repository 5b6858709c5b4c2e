using System.Diagnostics;

namespace Tenet.Foundation.Threads;

/// <summary>
/// The work that this thread has caused and will do itself before it sleeps. At ordinary rates, to wake another thread costs more than the work that it
/// would do (docs/adr/0018-errands-and-group-commit.md). A thread takes only the kinds that it has asked for, so it decides what may delay it.
/// </summary>
internal sealed class Errands
{
    /// <summary>More answers than this are worth the threads of the pool.</summary>
    private const int AnswersMax = 32;

    /// <summary>Loops give each other work for as long as requests come in, and the thread has work of its own.</summary>
    private const int RunsMax = 128;

    /// <summary>The time after which further answers are handed over.</summary>
    private static readonly long s_answersTicks = Stopwatch.Frequency / 500;

    [ThreadStatic]
    private static Errands? t_own;

    private readonly List<(IErrand Errand, ErrandKinds Kind)> _waiting = [];
    private ErrandKinds _accepted;
    private bool _isRunning;
    private long _lateAt;

    /// <summary>True if this thread is running an errand. Code that may take long must then go on elsewhere.</summary>
    public static bool AreRunning => t_own is { _isRunning: true };

    /// <summary>Makes this thread take errands of some kinds until the result is disposed. If it takes errands already, nothing changes.</summary>
    public static Scope Accept(ErrandKinds kinds)
    {
        Errands own = t_own ??= new Errands();
        if (own._accepted != ErrandKinds.None)
            return default;
        own._accepted = kinds;
        return new Scope(own);
    }

    /// <summary>Leaves work to this thread. It may hold locks now. An errand that waits already is not added again.</summary>
    /// <returns>False if the caller has to wake another thread.</returns>
    public static bool TryAdd(IErrand errand, ErrandKinds kind)
    {
        if (t_own is not { } own || (own._accepted & kind) == 0)
            return false;
        if (kind == ErrandKinds.Answers && own._waiting.Count >= AnswersMax)
            return false;
        if (kind == ErrandKinds.Answers || !own.Has(errand))
            own._waiting.Add((errand, kind));
        return true;
    }

    /// <summary>Runs the errands of this thread, and those that they cause. The thread must hold no lock.</summary>
    public static void Run()
    {
        if (t_own is { _isRunning: false, _waiting.Count: > 0 } own)
            own.RunAll();
    }

    /// <summary>Gives the errands of this thread to others, because it has more work of its own.</summary>
    public static void HandOver() => t_own?.HandOverAll();

    private bool Has(IErrand errand)
    {
        foreach ((IErrand waiting, _) in _waiting)
        {
            if (ReferenceEquals(waiting, errand))
                return true;
        }

        return false;
    }

    private void RunAll()
    {
        _isRunning = true;
        _lateAt = Stopwatch.GetTimestamp() + s_answersTicks;
        try
        {
            for (int runs = 0; runs < RunsMax && _waiting.Count > 0; runs++)
                RunFirst();
        }
        finally
        {
            _isRunning = false;
            HandOverAll();
        }
    }

    private void RunFirst()
    {
        int first = 0;
        for (int i = 1; i < _waiting.Count; i++)
        {
            if (_waiting[i].Kind < _waiting[first].Kind)
                first = i;
        }

        (IErrand errand, ErrandKinds kind) = _waiting[first];
        _waiting.RemoveAt(first);
        if (kind == ErrandKinds.Answers && Stopwatch.GetTimestamp() > _lateAt)
            errand.HandOver();
        else
            errand.Run();

        // The time of a sync does not count against the answers after it.
        if (kind == ErrandKinds.Log)
            _lateAt = Stopwatch.GetTimestamp() + s_answersTicks;
    }

    private void HandOverAll()
    {
        foreach ((IErrand errand, _) in _waiting)
            errand.HandOver();
        _waiting.Clear();
    }

    /// <summary>The time in which a thread takes errands. Those that it has not run by the end are handed over.</summary>
    public readonly ref struct Scope(Errands? errands)
    {
        public void Dispose()
        {
            if (errands is null)
                return;
            errands._accepted = ErrandKinds.None;
            errands.HandOverAll();
        }
    }
}
