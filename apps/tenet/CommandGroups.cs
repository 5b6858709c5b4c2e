namespace Tenet.App;

/// <summary>The headings of the commands in the help: one for each task.</summary>
internal static class CommandGroups
{
    public const string Machines = "Run a cluster with TLS and users:";
    public const string Proxies = "Run a proxy:";
    public const string Migration = "Move from etcd:";
    public const string Utility = "Learn about this program:";

    public static IReadOnlyList<string> All { get; } = [Machines, Proxies, Migration, Utility];
}
