using Tenet.CommandLine;

namespace Tenet.Ctl.Connection;

/// <summary>The commands that etcdctl has. They keep its texts. Every other command is Tenet's own, so a new one needs no line here.</summary>
internal static class EtcdctlCommands
{
    private static readonly HashSet<string> Paths =
    [
        "get", "put", "del", "txn", "compaction", "watch", "lock", "elect", "make-mirror", "defrag", "move-leader", "version", "options", "help", "completion",
        .. Below("alarm", "disarm list"),
        .. Below("auth", "disable enable status"),
        .. Below("check", "datascale perf"),
        .. Below("completion", "bash fish powershell zsh"),
        .. Below("downgrade", "cancel enable validate"),
        .. Below("endpoint", "hashkv health status"),
        .. Below("lease", "grant keep-alive list revoke timetolive"),
        .. Below("member", "add list promote remove update"),
        .. Below("role", "add delete get grant-permission list revoke-permission"),
        .. Below("snapshot", "restore save status"),
        .. Below("user", "add delete get grant-role list passwd revoke-role"),
    ];

    public static bool Has(Command command) => Paths.Contains(PathOf(command));

    /// <summary>With a role, <c>user revoke</c> is etcdctl's abbreviation of <c>user revoke-role</c>.</summary>
    public static bool Has(Invocation invocation) => Has(invocation.Command) || (PathOf(invocation.Command) == "user revoke" && invocation.Arguments.Count > 1);

    private static string PathOf(Command command) => command.Path.Split(' ', 2)[^1];

    private static IEnumerable<string> Below(string group, string names) => names.Split(' ').Select(name => $"{group} {name}");
}
