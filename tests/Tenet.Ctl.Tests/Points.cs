using System.Text.RegularExpressions;

namespace Tenet.Ctl.Tests;

/// <summary>The points in a command's output.</summary>
internal static partial class Points
{
    public static string First(string text) => Word().Match(text) is { Success: true } found ? found.Value : throw new InvalidOperationException($"no point in: {text}");

    /// <summary>Leaves only the revision of each, as in <c>r2</c>.</summary>
    public static string Short(string text) => Word().Replace(text, "$1");

    public static (int, string, string) Short((int ExitCode, string Out, string Error) run) => (run.ExitCode, run.Out, Short(run.Error));

    [GeneratedRegex(@"[0-9a-f]+-(r\d+)(?:-e\d+)?-(?:untimed|\d{8}T\d{6}\.\d{3}Z)")]
    private static partial Regex Word();
}
