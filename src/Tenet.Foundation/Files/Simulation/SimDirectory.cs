namespace Tenet.Foundation.Files.Simulation;

/// <summary>A directory in two states: as programs see it, and as it is on the medium. Protected by the lock of its file system.</summary>
internal sealed class SimDirectory : SimNode
{
    public SortedDictionary<string, SimNode> Entries { get; } = new(StringComparer.Ordinal);

    public SortedDictionary<string, SimNode> Durable { get; } = new(StringComparer.Ordinal);

    public bool IsMountPoint { get; set; }

    public override void MakeDurable()
    {
        Durable.Clear();
        foreach ((string name, SimNode node) in Entries)
        {
            Durable.Add(name, node);
            node.MakeDurable();
        }
    }
}
