using Tenet.App.Machines;
using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Net;
using Tenet.Foundation.Randomness;
using Tenet.Protocol.Tenetpb;
using Tenet.Server;
using Tenet.Server.Pki;
using Tenet.Server.Plans;
using Tenet.Server.Startup;
using Tenet.State.Backends;
using Tenet.State.Members;

namespace Tenet.App.Setup;

/// <summary>What <c>tenet init</c> does on an empty machine. The member's own decision says whether a cluster may be founded or restored; this is its plan.</summary>
internal sealed class Founding(Installation installation, RestoreRequest? restore, ILog log) : IPlanSource
{
    private static readonly TimeSpan AskingTimeout = TimeSpan.FromSeconds(3);

    /// <summary>The mode is the default. It is written because etcd needs it in a file. etcd and older versions have no upkeep, and follow the retention.</summary>
    private static readonly Dictionary<string, string> FirstSettings = new()
    {
        ["auto-compaction-mode"] = "periodic",
        ["auto-compaction-retention"] = "24h",
        ["upkeep"] = "auto",
        ["client-cert-gateway-identity"] = "true",
    };

    public bool RequiresAuthentication => true;

    public string AdviceAfterLoss => restore is not null
        ? "A snapshot needs an empty archive. To restore from this one, give --restore=latest instead"
        : "If it runs, use 'tenet join'. If it is lost, add --restore=latest and --backup-key-file. "
            + $"For a new cluster, give an empty archive, and move {Path.GetDirectoryName(installation.ConfigurationPath)} away";

    private Machine Machine => installation.Machine;

    /// <exception cref="IOException">No cluster may be founded, or the restore has failed.</exception>
    public async Task RunAsync(CancellationToken cancellation)
    {
        MemberEnvironment environment = new() { Files = OsFileSystem.Instance, Log = log, Random = new SeededRandom(0), Archive = Machine.Options.Archive, StartCancellation = cancellation };
        await new PlannedStart(installation.Member, environment, this).TryAsync(new FoundingFiles(installation.Member, environment).HasDatabase, removedId: 0);
    }

    public Task<ClusterPlan> ReadAsync(CancellationToken cancellation) =>
        Task.FromResult(new ClusterPlan([new(installation.Member.Name, installation.Member.AdvertisePeerUrls[0])]) { Restore = restore });

    /// <summary>A restore on the command line is never an old request, so no mark stands against it.</summary>
    public Task<FoundingMark?> ReadMarkAsync(CancellationToken cancellation) => Task.FromResult(restore is null ? Machine.Files.Mark : null);

    /// <summary>Comes before the data is in place. So the record and the certificates are made here, and a refusal leaves no data.</summary>
    public async Task WriteMarkAsync(FoundingMark mark, CancellationToken cancellation)
    {
        DateTimeOffset now = DateTimeOffset.UtcNow;
        ClusterRecord? earlier = restore is null ? null : RecordChanges.Newer(Restored(), Machine.Files.Record);
        if (earlier is not null)
            await Task.WhenAll(Machine.OthersIn(earlier).Select(address => RequireStoppedAsync(address, earlier, cancellation)));
        installation.Draft(earlier?.Machines.FirstOrDefault(static machine => machine.AwaitedUntil == 0)?.Settings ?? (IDictionary<string, string>)FirstSettings);
        RecordedCa ca = earlier?.Ca ?? ClusterCa.Create(Machine.Files.Keys, null, now);
        RecordedSuccession succession = new() { ClusterId = mark.ClusterId, TimeMillis = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), ContinuesArchive = restore is { IsFromArchive: true } };
        ClusterRecord record = earlier is null
            ? new() { Version = ClusterRecordStore.FormatVersion, Revision = 1, Machines = { Machine.Entry(ca) } }
            : Successions.After(earlier, Machine.Entry(ca), succession);
        record.Ca = ca;
        record.Tokens.Add(JoinToken.Create(Machine.Files.Keys, now + JoinToken.DefaultLifetime));
        Machine.Certificates.Renew(record, now);
        Machine.Files.Store(record);
        Machine.Files.Store(mark);
    }

    private static async Task RequireStoppedAsync(Uri address, ClusterRecord record, CancellationToken cancellation)
    {
        try
        {
            if (!await JoinConnection.CallAsync(Outgoing.Direct, address, null, AskingTimeout, server => Task.FromResult(server.HasData && server.IsOf(record, DateTimeOffset.UtcNow)), cancellation))
                return;
        }
        catch (IOException)
        {
            // A person has said that the cluster is lost, and lost machines do not answer.
            return;
        }

        throw new IOException($"a member of this cluster still runs with its data at {address.Authority}. Use 'tenet join', or stop all members and move their data away");
    }

    private ClusterRecord? Restored()
    {
        MemberOptions staged = installation.Member with { DataDirectory = Path.Combine(installation.Member.DataDirectory, FoundingFiles.StagingName) };
        using Backend database = Backend.Open(OsFileSystem.Instance, staged.BackendPath, new BackendOptions { ReadOnly = true });
        return new ClusterRecordStore(database).Current;
    }
}
