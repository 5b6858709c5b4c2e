using Tenet.Archive;
using Tenet.Foundation.Files;
using Tenet.Foundation.Text;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Pki;

namespace Tenet.App.Machines;

/// <summary>Says what this machine knows about a claim (docs/spec/verdict.md). Any thread; it never waits for the archive.</summary>
internal sealed class Witness(Machine machine, TimeProvider clock)
{
    /// <summary>A restored cluster has written to its archive after this time.</summary>
    private const long FirstWriteMillis = 60_000;

    private readonly Lock _lock = new();
    private readonly Recent<ulong, Testimony> _ofArchive = new(clock, TimeSpan.FromSeconds(10));
    private Task _looking = Task.CompletedTask;

    public ServedTimes Served { get; } = new(OsFileSystem.Instance, machine.Options.Member.MemberDirectory);

    public Testimony About(Claim claim, ClusterRecord record)
    {
        Testimony byTime = Served.IsTooEarlyFor(claim, clock.GetUtcNow()) ? Testimony.Unknown : Served.About(claim);

        // The main site of a take-over may well have served. Only the standby itself can say for certain that a clone has taken over.
        if (claim.IsTakeOver && record.MachineWith(claim.Succession.StandbyKey, null) is { } standby && standby.Name != machine.Options.Member.Name)
        {
            bool hasLeft = claim.Succession.WasAtItsAddress && machine.Running?.Addresses.ConnectedSince(standby.Name) is null;
            return hasLeft || byTime == Testimony.Allows ? Testimony.Allows : Testimony.Unknown;
        }

        if (byTime == Testimony.Allows || !claim.Succession.ContinuesArchive || machine.Options.Archive is not { } archive)
            return byTime;
        Testimony byArchive = OfArchive(archive, claim);
        return byArchive == Testimony.Refutes ? byTime : byArchive;
    }

    /// <summary>A share may hang, so there is one look at a time. Its result is for the next question.</summary>
    private Testimony OfArchive(IArchiveStore archive, Claim claim)
    {
        ulong cluster = claim.Succession.ClusterId;
        lock (_lock)
        {
            if (!_ofArchive.All.TryGetValue(cluster, out Testimony known) && _looking.IsCompleted)
                _looking = Task.Run(() => _ofArchive.Note(cluster, Look(archive, claim)));
            return known;
        }
    }

    private Testimony Look(IArchiveStore archive, Claim claim)
    {
        bool Has(ulong cluster, string kind) => archive.List($"{HexId.Text(cluster)}/{kind}/", CancellationToken.None).Count > 0;
        try
        {
            if (Has(claim.Succession.ClusterId, "timeline"))
                return Testimony.Confirms;

            // A share that is not mounted lacks this cluster too, and proves nothing.
            bool isDue = clock.GetUtcNow().ToUnixTimeMilliseconds() - claim.LocalMillis > FirstWriteMillis;
            return isDue && machine.Files.Mark is { } own && Has(own.ClusterId, "base") ? Testimony.Refutes : Testimony.Unknown;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return Testimony.Unknown;
        }
    }
}
