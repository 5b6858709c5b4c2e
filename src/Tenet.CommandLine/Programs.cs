using System.ComponentModel;
using System.Diagnostics;
using System.Text;
using System.Text.Unicode;
using Tenet.Foundation.Processes;

namespace Tenet.CommandLine;

/// <summary>
/// Finds and starts every other program (eng/BannedSymbols.Programs.txt). .NET's own search looks beside this program and in the working
/// directory before it looks in <c>PATH</c>.
/// </summary>
internal static class Programs
{
    private const int NotFoundError = 2;

    /// <summary>What shells take if <c>PATH</c> is not set.</summary>
    private const string StandardPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

    /// <summary>Starts a program. On Linux and Windows it ends with this process, even after <c>kill -9</c>.</summary>
    /// <param name="start">Has the name as a shell takes it, and arguments of <see cref="RawText"/>. Both are rewritten.</param>
    /// <param name="isTyped">See <see cref="Find"/>.</param>
    /// <param name="mayOutlive">True to let it go on after this process.</param>
    /// <exception cref="Win32Exception">The program is not found, or does not start.</exception>
    public static Process Start(ProcessStartInfo start, bool isTyped = false, bool mayOutlive = false)
    {
        string path = Find(start.FileName, isTyped) ?? throw new Win32Exception(NotFoundError, $"{start.FileName} is not in PATH");

        // A full path would have ".." resolved without regard to links.
        start.FileName = Path.IsPathRooted(path) ? path : Path.Combine(Environment.CurrentDirectory, path);
        if (OperatingSystem.IsLinux() && !start.ArgumentList.Append(start.FileName).All(static word => Utf8.IsValid(RawText.Encode(word))))
            PassThroughShell(start);
        if (!mayOutlive && (OperatingSystem.IsLinux() || OperatingSystem.IsWindows()))
            start.KillOnParentExit = true;
#pragma warning disable RS0030 // The one place.
        return isTyped ? OpenFileLimit.WithInherited(() => Process.Start(start)!) : Process.Start(start)!;
#pragma warning restore RS0030
    }

    /// <summary>Runs a program to its end, and gets what it has printed.</summary>
    /// <exception cref="Win32Exception">The program is not found, or does not start.</exception>
    /// <exception cref="TimeoutException">It was killed at the limit.</exception>
    public static ProcessTextOutput Capture(string name, IEnumerable<string> arguments, TimeSpan? limit = null)
    {
        using Process process = Start(new(name, arguments) { RedirectStandardOutput = true, RedirectStandardError = true });
        try
        {
            (string output, string errors) = process.ReadAllText(limit);
            return process.TryWaitForExitStatus(limit ?? Timeout.InfiniteTimeSpan, out ProcessExitStatus? status)
                ? new(status, output, errors, process.Id)
                : throw new TimeoutException();
        }
        finally
        {
            process.Kill();
        }
    }

    /// <summary>The name with which to start another of Tenet's programs. One beside this program is of the same release, so it wins.</summary>
    public static string OfTenet(string name) => FindIn(AppContext.BaseDirectory, name) ?? name;

    /// <summary>Finds a program as a shell does: a name with a slash is a path, and any other is the first file in <c>PATH</c> that may be run.</summary>
    /// <param name="name">The name.</param>
    /// <param name="isTyped">True for a user's command. What Tenet runs by itself, often as root, never comes from a relative directory of <c>PATH</c>.</param>
    /// <returns>Null if <c>PATH</c> has no such program.</returns>
    public static string? Find(string name, bool isTyped) => Path.GetFileName(name) != name
        ? name
        : (Environment.GetEnvironmentVariable("PATH") ?? StandardPath).Split(Path.PathSeparator)
            .Where(directory => isTyped || Path.IsPathRooted(directory))
            .Select(directory => FindIn(directory, name))
            .FirstOrDefault(static path => path is not null);

    private static string? FindIn(string directory, string name)
    {
        string path = Path.Combine(directory, OperatingSystem.IsWindows() && !Path.HasExtension(name) ? $"{name}.exe" : name);
        return File.Exists(path) && PosixProcess.MayRun(path) ? path : null;
    }

    /// <summary>
    /// .NET writes arguments as UTF-8, and replaces all other bytes. So the shell gets them in octal, and then becomes the program, in the same
    /// process. Each word is in single quotes, so the shell expands nothing.
    /// </summary>
    private static void PassThroughShell(ProcessStartInfo start)
    {
        string[] words = ["-c", """eval "exec $(printf '%b ' "$@")" """, "sh", .. start.ArgumentList.Prepend(start.FileName).Select(Quoted)];
        start.FileName = "/bin/sh";
        start.ArgumentList.Clear();
        Array.ForEach(words, start.ArgumentList.Add);

        static string Quoted(string word)
        {
            StringBuilder quoted = new("'");
            foreach (byte one in RawText.Encode(word.Replace("'", @"'\''", StringComparison.Ordinal)))
                _ = one is >= 0x80 or (byte)'\\' ? quoted.Append(@"\0").Append(Convert.ToString(one, 8)) : quoted.Append((char)one);
            return quoted.Append('\'').ToString();
        }
    }
}
