using Tenet.Archive;
using Tenet.Foundation.Files;
using Tenet.Foundation.Text;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Features.Pki;

namespace Tenet.App.Machines;

/// <summary>Says what this machine knows about a claim (docs/spec/verdict.md). Any thread; it never waits for the archive.</summary>
internal sealed class Witness(Machine machine, TimeProvider clock)
{
    /// <summary>A restored cluster has written to its archive after this time.</summary>
    private const long FirstWriteMillis = 60_000;

    /// <summary>The connection to a standby that has left has timed out after this time.</summary>
    private const long DeadConnectionMillis = 20_000;

    private readonly Lock _lock = new();
    private readonly Recent<ulong, Testimony> _ofArchive = new(clock, TimeSpan.FromSeconds(10));
    private Task _looking = Task.CompletedTask;

    public ServedTimes Served { get; } = new(OsFileSystem.Instance, machine.Options.Member.MemberDirectory);

    public Testimony About(Claim claim, ClusterRecord record)
    {
        Testimony byTime = Served.IsTooEarlyFor(claim, clock.GetUtcNow()) ? Testimony.Unknown : Served.About(claim);
        if (claim.IsTakeOver && record.MachineWith(claim.Succession.StandbyKey, null) is { } standby)
            return OfTakeOver(claim, standby.Name, byTime);
        if (byTime == Testimony.Allows || !claim.Succession.ContinuesArchive || machine.Options.Archive is not { } archive)
            return byTime;
        Testimony byArchive = OfArchive(archive, claim);
        return byArchive == Testimony.Refutes ? byTime : byArchive;
    }

    /// <summary>The main site of a real take-over may well have served. So a refutation also needs the standby, which shows that the other is its clone.</summary>
    private Testimony OfTakeOver(Claim claim, string standby, Testimony byTime)
    {
        // That the standby was off says nothing about the main site.
        if (standby == machine.Options.Member.Name)
            return byTime == Testimony.Refutes ? byTime : Testimony.Unknown;
        bool isConnected = machine.Running?.Addresses.ConnectedSince(standby) is not null;
        if (byTime == Testimony.Allows || (claim.Succession.WasAtItsAddress && !isConnected))
            return Testimony.Allows;
        bool hasStayed = isConnected && AgeOf(claim) > DeadConnectionMillis;
        return hasStayed && !claim.Succession.WasAtItsAddress ? byTime : Testimony.Unknown;
    }

    private long AgeOf(Claim claim) => clock.GetUtcNow().ToUnixTimeMilliseconds() - claim.LocalMillis;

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
            bool isDue = AgeOf(claim) > FirstWriteMillis;
            return isDue && machine.Files.Mark is { } own && Has(own.ClusterId, "base") ? Testimony.Refutes : Testimony.Unknown;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return Testimony.Unknown;
        }
    }
}
