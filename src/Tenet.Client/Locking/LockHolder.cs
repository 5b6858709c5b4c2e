using System.Reflection;

namespace Tenet.Client;

/// <summary>The value of a lock's key, which tells people who holds the lock. No client reads it to take a turn.</summary>
internal static class LockHolder
{
    public static string ThisProcess { get; } = Running(Assembly.GetEntryAssembly()?.GetName().Name);

    /// <summary>The machine and the ID of this process, and what it runs.</summary>
    public static string Running(string? program) => $"{Environment.MachineName}/{Environment.ProcessId}{(program is null ? "" : $" ({program})")}";
}
