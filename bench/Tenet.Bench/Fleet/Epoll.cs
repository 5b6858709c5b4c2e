using System.ComponentModel;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Tenet.Bench.Fleet;

/// <summary>Tells which of thousands of sockets have changed, at a cost that does not grow with the idle ones.</summary>
internal sealed partial class Epoll : IDisposable
{
    private const int CloseOnExec = 0x80000, AddOperation = 1, Readable = 1, Writable = 4, OnEdge = int.MinValue, EventsMax = 64;

    /// <summary>The 32-bit words of the system's <c>epoll_event</c>, which is packed only on x64. The last two are the caller's.</summary>
    private static readonly int Words = RuntimeInformation.ProcessArchitecture == Architecture.X64 ? 3 : 4;

    private readonly SafeFileHandle _handle = new(Create(CloseOnExec), ownsHandle: true);
    private readonly int[] _events = new int[EventsMax * Words];

    /// <summary>Follows a socket until it is closed.</summary>
    public void Add(int descriptor, int number)
    {
        if (Control(_handle, AddOperation, descriptor, [Readable | Writable | OnEdge, number, number, number]) != 0)
            throw new Win32Exception();
    }

    public void Wait(int milliseconds, Action<int> changed)
    {
        int count = Wait(_handle, _events, EventsMax, milliseconds);
        for (int i = 1; i <= count; i++)
            changed(_events[i * Words - 1]);
    }

    public void Dispose() => _handle.Dispose();

    [LibraryImport("libc", EntryPoint = "epoll_create1")]
    private static partial int Create(int flags);

    [LibraryImport("libc", EntryPoint = "epoll_ctl", SetLastError = true)]
    private static partial int Control(SafeFileHandle handle, int operation, int descriptor, ReadOnlySpan<int> wanted);

    [LibraryImport("libc", EntryPoint = "epoll_wait")]
    private static partial int Wait(SafeFileHandle handle, Span<int> events, int count, int milliseconds);
}
