using Tenet.Protocol.Findings;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Findings;

namespace Tenet.App.Machines;

/// <summary>What this machine has lately heard from others, and what <c>tenetctl status</c> shows of it. Any thread.</summary>
internal sealed class News(TimeProvider clock) : IFindingRules
{
    private static readonly TimeSpan SomeRounds = TimeSpan.FromSeconds(10);

    /// <summary>The peer URLs that are worth a question, with their machines' names. A caller proves nothing until it answers there.</summary>
    public Recent<string, string> Addresses { get; } = new(clock, SomeRounds);

    /// <summary>Where peers have answered that the record has elsewhere, with their names. After all have moved, they find each other only through this machine.</summary>
    public Recent<string, string> MovedPeers { get; } = new(clock, SomeRounds);

    /// <summary>The claims that peers have asked about, by their clusters.</summary>
    public Recent<ulong, Claim> Claims { get; } = new(clock, SomeRounds);

    /// <summary>The clusters whose claims were refuted. That holds also when the witness misses a later round.</summary>
    public Recent<ulong, Testimony> Refuted { get; } = new(clock, TimeSpan.MaxValue);

    /// <summary>The addresses from which clones have called, with their members' names. A clone ends at once, so this lasts until a person can have seen it.</summary>
    public Recent<string, string> Clones { get; } = new(clock, TimeSpan.FromMinutes(10));

    /// <summary>The peer URLs and names of machines that run another cluster of this identity.</summary>
    public Recent<string, string> Rivals { get; } = new(clock, SomeRounds);

    /// <summary>Where a caller says that this machine was moved while this disk was off. It counts if a peer answers there, and not another cluster.</summary>
    public string? MovedTo { get; set; }

    public IEnumerable<Symptom> Look() =>
        Clones.All.Select(static clone => Cloned(clone.Key, clone.Value)).Concat(Rivals.All.Keys.Select(Rival)).Select(static finding => new Symptom(finding.OfCluster()));

    private static Finding Cloned(string address, string name) => Finding.Of(
        "machine-cloned", Levels.Warning, $"A clone of {name} was started at {address}",
        $"The machine at {address} has the key of {name}, and has called within the last ten minutes. It is kept out, but it has the cluster's data and keys.",
        $"Run `tenet reset` at {address}, or delete that machine.",
        address);

    private static Finding Rival(string url) => Finding.Of(
        "second-cluster", Levels.Critical, "A second cluster has this cluster's CA",
        $"The machine at {url} is on the other side of a restore or a take-over, and has not stopped. Clients trust both clusters.",
        "Stop the cluster that is not production. Make a drill with `tenet init --copy`.",
        url);
}
