namespace Tenet.Utl.Commands;

/// <summary>The headings of the commands in the help: one for each task.</summary>
internal static class CommandGroups
{
    public const string Restore = "Read and restore backups:";
    public const string Examine = "Examine a member's files:";
    public const string Change = "Change a stopped member's files:";
    public const string Utility = "Set up this tool:";

    public static IReadOnlyList<string> All { get; } = [Restore, Examine, Change, Utility];
}
