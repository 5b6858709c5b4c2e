using System.ComponentModel;
using System.Diagnostics;
using Tenet.CommandLine;

namespace Tenet.Ctl.Migration;

/// <summary>Has the program <c>tenet</c> check files of settings. Only the server that will run knows what it accepts.</summary>
internal static class SettingsCheck
{
    private const string Code = "settings";

    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    public static Finding[] Run(string program, IReadOnlyList<string> files)
    {
        if (files.Count == 0)
            return [];
        if ((program.Length > 0 ? program : Programs.Find(Programs.OfTenet("tenet"), isTyped: false)) is not { } server)
            return Unchecked("the program tenet is neither beside tenetctl nor in PATH");
        try
        {
            ProcessTextOutput run = Programs.Capture(server, ["check-settings", .. files], Limit);
            int exitCode = run.ExitStatus.ExitCode;
            Finding[] findings = [.. run.StandardOutput.Split('\n', StringSplitOptions.TrimEntries).Select(Parse).OfType<Finding>()];
            string? level = exitCode switch
            {
                0 => Finding.Note,
                Assessment.BlockedCode => Finding.Obstacle,
                Assessment.CannotTellCode => Finding.Unknown,
                _ => null,
            };
            return findings.Any(finding => finding.Level == level) ? findings : Unchecked($"`{server} check-settings` gave no result (exit code {exitCode})");
        }
        catch (Exception failure) when (failure is Win32Exception or TimeoutException)
        {
            return Unchecked($"{server} does not start, or does not end");
        }
    }

    private static Finding? Parse(string line) =>
        line.Split(": ", 2) is [(Finding.Obstacle or Finding.Unknown or Finding.Note) and var level, var text] ? new(level, Code, text) : null;

    private static Finding[] Unchecked(string reason) =>
        [new(Finding.Unknown, Code, $"the settings were not checked: {reason}. Name a current tenet with --tenet, or run `tenet check-settings FILE` on the member's machine")];
}
