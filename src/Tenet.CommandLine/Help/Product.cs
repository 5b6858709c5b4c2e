namespace Tenet.CommandLine;

/// <summary>What the help of all programs says alike.</summary>
internal static class Product
{
    public const string About = "Tenet is a replicated key-value store for configuration and coordination. Clients and tools of etcd work with it.";
}
