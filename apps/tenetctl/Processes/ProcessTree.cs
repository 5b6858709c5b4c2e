using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using Tenet.Foundation.Processes;

namespace Tenet.Ctl.Processes;

/// <summary>
/// Stops a child process and its descendants. A shell script passes no signal on, so its work would outlive it. They share this tool's process
/// group, as under etcdctl, so that Ctrl+C reaches them. A signal to that group would reach the caller too.
/// </summary>
internal static class ProcessTree
{
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    /// <summary>Waits for the process. After either token it sends SIGTERM to the whole tree, and waits until all of it has ended.</summary>
    /// <param name="root">The process.</param>
    /// <param name="asked">They may take as long as they need.</param>
    /// <param name="lost">Those that take too long from then on get SIGKILL. Windows has only that, at once.</param>
    public static async Task WaitAsync(Process root, CancellationToken asked, CancellationToken lost)
    {
        using CancellationTokenSource either = CancellationTokenSource.CreateLinkedTokenSource(asked, lost);
        await root.WaitForExitAsync(either.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (root.HasExited)
            return;

        // An orphan gets another parent, so they are found before any of them ends.
        HashSet<Identity> running = Running([], root.Id);
        foreach (int id in running.Select(static one => one.Id).Prepend(root.Id).Distinct())
            PosixProcess.AskToEnd(id);
        long heldAt = Stopwatch.GetTimestamp();
        while (!OperatingSystem.IsWindows() && (running.Count > 0 || !root.HasExited) && Stopwatch.GetElapsedTime(heldAt) < Grace)
        {
            await Task.Delay(Pause, CancellationToken.None);
            running = Running(running);
            if (!lost.IsCancellationRequested)
                heldAt = Stopwatch.GetTimestamp();
        }

        foreach (int id in running.Select(static one => one.Id).Concat(root.HasExited ? [] : [root.Id]).Distinct())
            Kill(id);
    }

    private static void Kill(int id)
    {
        try
        {
            using Process process = Process.GetProcessById(id);
            process.Kill(entireProcessTree: true);
        }
        catch (Exception failure) when (failure is ArgumentException or InvalidOperationException or Win32Exception or AggregateException)
        {
            // It has ended, or belongs to another user.
        }
    }

    /// <summary>Those of the known processes that still run, and their descendants. Only Linux tells them.</summary>
    private static HashSet<Identity> Running(HashSet<Identity> known, int? root = null)
    {
        if (!OperatingSystem.IsLinux() || !Directory.Exists("/proc"))
            return [];
        (Identity Self, int Parent)[] all = [.. Directory.EnumerateDirectories("/proc").SelectMany(Read)];
        ILookup<int, Identity> children = all.ToLookup(static one => one.Parent, static one => one.Self);
        HashSet<Identity> found = [];
        Queue<Identity> open = new(all.Select(static one => one.Self).Where(one => one.Id == root || known.Contains(one)));
        while (open.TryDequeue(out Identity next))
        {
            foreach (Identity child in found.Add(next) ? children[next.Id] : [])
                open.Enqueue(child);
        }

        return found;
    }

    /// <returns>Nothing for a zombie, and for a directory that is no process.</returns>
    private static (Identity Self, int Parent)[] Read(string directory)
    {
        if (!int.TryParse(Path.GetFileName(directory), CultureInfo.InvariantCulture, out int id))
            return [];
        try
        {
            // The name in parentheses may have any characters. State, parent and start time are the fields 3, 4 and 22.
            string text = File.ReadAllText(Path.Combine(directory, "stat"));
            string[] fields = text[(text.LastIndexOf(')') + 1)..].Split(' ', StringSplitOptions.RemoveEmptyEntries);
            return fields is [not "Z", var parent, ..] and { Length: > 19 } ? [(new(id, fields[19]), int.Parse(parent, CultureInfo.InvariantCulture))] : [];
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    /// <summary>The start time tells a process from a later one with its ID.</summary>
    private readonly record struct Identity(int Id, string StartTime);
}
