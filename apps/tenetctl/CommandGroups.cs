namespace Tenet.Ctl;

/// <summary>The headings of the commands in the help: one for each task.</summary>
internal static class CommandGroups
{
    public const string KeyValue = "Read and write keys:";
    public const string Past = "See and undo changes:";
    public const string Health = "See how the cluster is doing:";
    public const string Copies = "Back up and copy:";
    public const string Space = "Manage space:";
    public const string Cluster = "Change the cluster:";
    public const string Authentication = "Control access:";
    public const string Concurrency = "Coordinate programs:";
    public const string Utility = "Set up this tool:";

    public static IReadOnlyList<string> All { get; } = [KeyValue, Past, Health, Copies, Space, Cluster, Authentication, Concurrency, Utility];
}
