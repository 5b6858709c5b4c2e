namespace Tenet.Protocol.Versions;

/// <summary>The oldest etcd that Tenet shares a cluster with. An older one panics at entries that Tenet writes, and again at each of its starts.</summary>
internal static class OldestEtcd
{
    public static readonly Version Version = new(3, 5);

    /// <summary>What an operator does about an older one.</summary>
    public static readonly string Advice = $"Tenet cannot share a cluster with etcd older than {Version}. Upgrade every member to etcd {Version} first, one minor version at a time";

    public static bool IsOlder(Version version) => version < Version;
}
