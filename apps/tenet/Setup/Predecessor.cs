using Tenet.App.Machines;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Net;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Features.Pki;

namespace Tenet.App.Setup;

/// <summary>The cluster that a restore replaces, as its newest record describes it.</summary>
internal static class Predecessor
{
    private static readonly TimeSpan AskingTimeout = TimeSpan.FromSeconds(3);

    /// <summary>A machine that accepts the connection may only be busy.</summary>
    private static readonly TimeSpan BusyTimeout = TimeSpan.FromSeconds(15);

    /// <summary>Takes back the succession of a restore that was interrupted. Its cluster has never served.</summary>
    public static ClusterRecord? Without(ClusterRecord? record, ulong[] attempts)
    {
        if (record?.Successions is not [.., var last] || !attempts.Contains(last.ClusterId))
            return record;
        ClusterRecord before = new(record) { Revision = record.Revision - Successions.Revisions };
        before.Successions.Remove(last);
        return before;
    }

    /// <returns>Null if the record has no settings.</returns>
    public static TimeSpan? LongestInterval(ClusterRecord? record) =>
        record?.Machines.Where(static machine => machine.AwaitedUntil == 0).Max(static machine => (TimeSpan?)IntervalOf(machine));

    /// <summary>Refuses if one of its machines answers.</summary>
    public static Task RequireStoppedAsync(Machine machine, ClusterRecord? record, CancellationToken cancellation) =>
        record is null ? Task.CompletedTask : Task.WhenAll(machine.OthersIn(record).Select(address => RequireStoppedAsync(address, record, cancellation)));

    private static TimeSpan IntervalOf(RecordedMachine machine) =>
        GoDurationReader.TryParse(machine.Settings.GetValueOrDefault("backup-interval", ""), out TimeSpan interval, out _) && interval > TimeSpan.Zero
            ? interval
            : new Hosting.Settings.FlagValues().Duration("backup-interval");

    private static async Task RequireStoppedAsync(Uri address, ClusterRecord record, CancellationToken cancellation)
    {
        try
        {
            Task<bool> RunsAsync(JoinConnection server) => Task.FromResult(server.HasData && server.IsOf(record, DateTimeOffset.UtcNow));
            if (!await JoinConnection.CallAsync(Outgoing.Direct, address, null, AskingTimeout, RunsAsync, cancellation, BusyTimeout))
                return;
        }
        catch (IOException)
        {
            // A person has said that the cluster is lost, and lost machines do not answer.
            return;
        }

        throw new Refusal.StillServes(address.Authority).ToException();
    }
}
