using Tenet.Foundation.Net;
using Tenet.Protocol.Tenetpb;

namespace Tenet.App.Machines;

/// <summary>Asks other machines for their copy of the cluster's record. That needs no quorum and no valid certificate.</summary>
internal sealed class OtherMachines(PkiDirectory files, TimeProvider clock)
{
    /// <summary>A restore raises the record's revision by this, far more than a machine ever misses. So its record wins, and shows as a restore.</summary>
    public const ulong RevisionsOfRestore = 1_000_000;

    /// <summary>Short by default, because the start of a member waits for machines that are down.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>True if the answer is of a cluster that was restored in place of this machine's.</summary>
    public static bool Supersedes(ClusterRecord answer, ClusterRecord own) => answer.Ca is null && own.Revision > 0 && answer.Revision > own.Revision + RevisionsOfRestore / 2;

    /// <returns>The newest answer; null if there is none. A record without a CA says that this machine is not in it.</returns>
    public async Task<ClusterRecord?> AskAsync(IEnumerable<Uri> addresses, ClusterRecord own, CancellationToken cancellation) =>
        (await Task.WhenAll(addresses.Select(address => AskAsync(address, own, cancellation)))).OfType<ClusterRecord>().MaxBy(static answer => answer.Revision);

    private async Task<ClusterRecord?> AskAsync(Uri address, ClusterRecord own, CancellationToken cancellation)
    {
        async Task<ClusterRecord?> TalkAsync(JoinConnection server) => server.IsOf(own, clock.GetUtcNow()) ? (await server.AskAsync(new JoinRequest())).Record : null;
        try
        {
            return await JoinConnection.CallAsync(Outgoing.Direct, address, files, Timeout, TalkAsync, cancellation);
        }
        catch (IOException)
        {
            return null;
        }
    }
}
