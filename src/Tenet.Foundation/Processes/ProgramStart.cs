using Tenet.Foundation.Guests;

namespace Tenet.Foundation.Processes;

/// <summary>The first step of Tenet's own programs: what Go's runtime does for etcd before <c>main</c>. A guest never takes it.</summary>
internal static class ProgramStart
{
    public static void Prepare()
    {
        ProcessOwner.IsTenet = true;
        OpenFileLimit.Raise();
        ProgramSignals.Prepare();
    }
}
