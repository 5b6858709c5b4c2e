using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;

namespace Tenet.Soak;

/// <summary>What a run prints, and its clock. Lines have the time of day, as the members' logs do.</summary>
internal static class RunLog
{
    private static readonly Stopwatch s_clock = Stopwatch.StartNew();
    private static readonly Lock s_writing = new();
    private static string? s_directory;

    public static TimeSpan Now => s_clock.Elapsed;

    public static void Open(string directory) => s_directory = directory;

    public static void Say(string text)
    {
        Console.WriteLine($"{DateTime.UtcNow:HH:mm:ss} {text}");
        Append("soak.log", text);
    }

    public static void Append(string file, string text)
    {
        lock (s_writing)
            File.AppendAllText(Path.Combine(s_directory!, file), $"{DateTime.UtcNow:HH:mm:ss.fff} {text.TrimEnd()}\n");
    }
}

internal sealed class SoakFailedException(string message) : Exception(message)
{
    public static void ThrowUnless([DoesNotReturnIf(false)] bool holds, string message)
    {
        if (!holds)
            throw new SoakFailedException(message);
    }
}
