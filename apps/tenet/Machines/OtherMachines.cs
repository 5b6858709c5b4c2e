using Tenet.Foundation.Net;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Features.Pki;

namespace Tenet.App.Machines;

/// <summary>Asks other machines without a token. That needs no quorum and no valid certificate.</summary>
internal sealed class OtherMachines(PkiDirectory files, ClusterRecord own, TimeProvider clock)
{
    /// <summary>Short by default, because the start of a member waits for machines that are down.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>The time for a machine that has accepted the connection; null for the rest of <see cref="Timeout"/>.</summary>
    public TimeSpan? OnceConnected { get; init; }

    /// <summary>Finds out who is at an address, and tells it nothing.</summary>
    public static Task<Answer?> GreetAsync(string url, TimeSpan timeout, CancellationToken cancellation) =>
        CallAsync(url, null, timeout, null, async server => new Answer(url, server.Shown.Key, server.Process, await server.AskAsync(new JoinRequest())), cancellation);

    /// <summary>The request has no secret, and goes also to a server that cannot be verified. That may be a former machine with a retired CA.</summary>
    /// <returns>Null without an authenticated answer.</returns>
    public Task<Answer?> AskAsync(string url, JoinRequest request, CancellationToken cancellation)
    {
        return CallAsync(url, files, Timeout, OnceConnected, TalkAsync, cancellation);

        async Task<Answer?> TalkAsync(JoinConnection server)
        {
            JoinResponse response = await server.AskAsync(new JoinRequest(request) { CrossCertificates = { own.Ca.CrossCertificates() } });
            Answer answer = new(url, server.Shown.Key, server.Process, response) { IsCurrent = server.IsOf(own, clock.GetUtcNow()) };

            // A machine whose data was moved away stands for no cluster, whatever its record says.
            if (!server.HasData && !answer.KnowsCaller)
                return null;
            return answer.IsCurrent || server.Shown.IsOf(own.OldCa, clock.GetUtcNow()) ? answer : null;
        }
    }

    private static async Task<Answer?> CallAsync(
        string url, PkiDirectory? files, TimeSpan timeout, TimeSpan? onceConnected, Func<JoinConnection, Task<Answer?>> talk, CancellationToken cancellation)
    {
        try
        {
            bool isValid = Uri.TryCreate(url, UriKind.Absolute, out Uri? address) && address.Scheme == Uri.UriSchemeHttps;
            return isValid ? await JoinConnection.CallAsync(Outgoing.Direct, address!, files, timeout, talk, cancellation, onceConnected) : null;
        }
        catch (IOException)
        {
            return null;
        }
    }
}
