using Tenet.Foundation.Threads;
using Tenet.Server.Loops;

namespace Tenet.Server.Threads;

/// <summary>A turn that the thread that brings its work may run, while the loop's own thread sleeps. Turns of one loop never overlap.</summary>
internal interface ISharedTurn : ITurn
{
    /// <summary>Tells which threads may run it.</summary>
    ErrandKinds Kind { get; }

    /// <summary>False if the next turn is expected to take so long that the loop's own thread should run it. Called like a turn.</summary>
    bool IsBrief();
}
