using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Tenet.Foundation.Certificates.Verification;
using Tenet.Foundation.Net;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Features.Pki;

namespace Tenet.App.Machines;

/// <summary>The caller's side of <see cref="JoinProtocol"/>. The handshake proves only that the server has its certificate's key, so no secret is sent before a check.</summary>
internal sealed class JoinConnection(SslStream stream, List<byte[]> shown, JoinGreeting greeting, CancellationToken cancellation)
{
    /// <summary>True if a member with data runs there.</summary>
    public bool HasData => greeting.HasData;

    public ulong Process => greeting.Process;

    public ShownMachine Shown { get; } = new(shown, greeting.CrossCertificates);

    /// <summary>Connects, and lets <paramref name="talk"/> check and ask the server.</summary>
    /// <exception cref="IOException">There is no such server, or no answer in time.</exception>
    public static async Task<T> CallAsync<T>(
        Outgoing outgoing, Uri address, PkiDirectory? own, TimeSpan timeout, Func<JoinConnection, Task<T>> talk, CancellationToken cancellation, TimeSpan? onceConnected = null)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(timeout);
        try
        {
            await using SslStream stream = new(await outgoing.ConnectAsync(address.IdnHost, address.Port, deadline.Token));
            if (onceConnected is { } longer)
                deadline.CancelAfter(longer);
            List<byte[]> shown = [];
            await stream.AuthenticateAsClientAsync(OptionsOf(own, shown), deadline.Token);
            if (stream.NegotiatedApplicationProtocol != new SslApplicationProtocol(JoinProtocol.Name))
                throw new AuthenticationException();
            JoinGreeting greeting = await JoinProtocol.ReadAsync(stream, JoinGreeting.Parser, JoinProtocol.ShortBytesMax, deadline.Token);
            return await talk(new JoinConnection(stream, shown, greeting, deadline.Token));
        }
        catch (OperationCanceledException late) when (!cancellation.IsCancellationRequested)
        {
            throw new IOException(outgoing.Tunnels(address.IdnHost, address.Port) ? "no answer in time through HTTPS_PROXY; NO_PROXY names the hosts to reach directly" : "no answer in time", late);
        }
        catch (Exception failure) when (failure is AuthenticationException or CryptographicException)
        {
            throw new IOException("this is not the peer port of a cluster that 'tenet init' has made", failure);
        }
        catch (Exception failure) when (failure is SocketException or FormatException)
        {
            throw new IOException(failure.Message, failure);
        }
    }

    /// <returns>Null if the server is a member of the cluster whose CA has this pin; otherwise the reason.</returns>
    public string? ProblemWith(string pin, DateTimeOffset now)
    {
        if (ClusterCa.PinOf(greeting.Ca) != pin)
            return "it has another CA than the token names. It is another cluster, or the token is from before a change of the CA";

        // Only the pinned certificate is trusted, whatever follows it in the greeting.
        using X509Certificate2 pinned = X509Certificate2.CreateFromPem(greeting.Ca);
        return Shown.ProblemWith(pinned.ExportCertificatePem(), now);
    }

    /// <inheritdoc cref="ShownMachine.IsOf(ClusterRecord, DateTimeOffset)"/>
    public bool IsOf(ClusterRecord record, DateTimeOffset now) => Shown.IsOf(record, now);

    public async Task<JoinResponse> AskAsync(JoinRequest request)
    {
        await JoinProtocol.WriteAsync(stream, request, cancellation);
        return await JoinProtocol.ReadAsync(stream, JoinResponse.Parser, JoinProtocol.ResponseBytesMax, cancellation);
    }

    private static SslClientAuthenticationOptions OptionsOf(PkiDirectory? own, List<byte[]> shown) => new()
    {
        TargetHost = "",
        ApplicationProtocols = [new(JoinProtocol.Name)],
        ClientCertificateContext = own is null ? null : JoinProtocol.PairOf(own),
        CertificateChainPolicy = CertificateVerifier.HandshakePolicy(),
        AllowTlsResume = false,
        RemoteCertificateValidationCallback = (_, certificate, chain, _) =>
        {
            if (certificate is X509Certificate2 leaf && chain is not null)
                shown.AddRange(CertificateVerifier.Shown(leaf, chain));
            return shown.Count > 0;
        },
    };
}
