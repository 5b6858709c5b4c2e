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

    /// <summary>The later clusters of which peers have told.</summary>
    public Recent<ulong, RecordedSuccession> Heard { get; } = new(clock, SomeRounds);

    /// <summary>The addresses from which clones have called, with their members' names. A clone ends at once, so this lasts until a person can have seen it.</summary>
    public Recent<string, string> Clones { get; } = new(clock, TimeSpan.FromMinutes(10));

    /// <summary>The peer URLs of machines that run another cluster with this one's CA.</summary>
    public Recent<string, bool> Rivals { get; } = new(clock, SomeRounds);

    /// <summary>The machines that do not answer at their recorded addresses, by name, with the addresses from which they call.</summary>
    public Recent<string, string> Strays { get; } = new(clock, SomeRounds);

    /// <summary>A machine behind NAT looks like a stray until it listens.</summary>
    public IEnumerable<Symptom> Look() =>
    [
        .. Clones.All.Select(static clone => new Symptom(Cloned(clone.Key, clone.Value).OfCluster())),
        .. Rivals.All.Keys.Select(static url => new Symptom(Rival(url).OfCluster())),
        .. Strays.All.Select(static stray => new Symptom(Stray(stray.Key, stray.Value).OfCluster()) { MinDuration = SomeRounds, IsShownEarly = true }),
    ];

    private static Finding Stray(string name, string address) => Finding.Of(
        "address-changed", Levels.Warning, $"{name} runs at {address}",
        $"{name} calls from {address}, and does not answer at its own peer URL.",
        $"If that is its new address, run `tenet init --host {address}` on it.",
        name);

    private static Finding Cloned(string address, string name) => Finding.Of(
        "machine-cloned", Levels.Warning, $"A clone of {name} was started at {address}",
        $"The machine at {address} has the key of {name}, and has called within the last ten minutes. It is kept out, but it has the cluster's data and keys.",
        $"Run `tenet reset` at {address}, or delete that machine.",
        address);

    private static Finding Rival(string url) => Finding.Of(
        "second-cluster", Levels.Critical, "A second cluster has this cluster's CA",
        $"The machine at {url} is on the other side of a restore, a take-over or a move, and goes on. Clients trust both clusters.",
        "Run `tenet give-up` on a machine of the cluster that you do not want. Make drills with `tenet init --copy`.",
        url);
}
