using System.Text.RegularExpressions;

namespace Tenet.Undo.Moments;

/// <summary>The zone of this process. .NET takes UTC without a word if <c>TZ</c> names no file of a zone, and a time would then be hours off.</summary>
internal static partial class LocalZone
{
    /// <returns>Null if <c>TZ</c> is a POSIX rule such as <c>CET-1CEST</c>, or names a zone that this machine lacks.</returns>
    public static TimeZoneInfo? Find()
    {
        string name = Environment.GetEnvironmentVariable("TZ")?.TrimStart(':') ?? "";
        if (OperatingSystem.IsWindows() || name.Length == 0 || Universal().IsMatch(name))
            return TimeZoneInfo.Local;
        string directory = Environment.GetEnvironmentVariable("TZDIR") ?? "/usr/share/zoneinfo";
        return File.Exists(Path.Combine(directory, name)) ? TimeZoneInfo.Local : null;
    }

    [GeneratedRegex(@"\A(?:Etc/)?(?:UTC|GMT)(?:[-+]?0+)?\z")]
    private static partial Regex Universal();
}
