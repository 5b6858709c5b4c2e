namespace Tenet.Foundation.Threads;

/// <summary>Work that the thread that caused it may do itself (see <see cref="Errands"/>). Exactly one of the two methods is called, and neither may throw.</summary>
internal interface IErrand
{
    /// <summary>Does the work on this thread, which holds no lock.</summary>
    void Run();

    /// <summary>Has another thread do the work.</summary>
    void HandOver();
}

/// <summary>The kinds of errands, in the order in which a thread runs them: what can block comes last.</summary>
[Flags]
internal enum ErrandKinds
{
    None = 0,

    /// <summary>A turn of the consensus loop. It is short and never waits.</summary>
    Consensus = 1,

    /// <summary>A turn of the apply loop. One entry can take long, and can read the disk.</summary>
    Apply = 2,

    /// <summary>A response or an event for a client. It never waits for the client, but can read the disk.</summary>
    Answers = 4,

    /// <summary>A turn of the log loop. It waits for fsync.</summary>
    Log = 8,

    All = Consensus | Apply | Answers | Log,
}
