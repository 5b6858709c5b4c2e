using System.Net.Security;
using System.Security.Authentication;
using Microsoft.Extensions.Logging;
using Tenet.Foundation.Certificates;
using Tenet.Protocol.Http2;

namespace Tenet.Client.Calls;

/// <summary>
/// The TLS settings of a client from PEM files, which are read again for each connection: renewed certificates need no restart. If the files
/// cannot be used, for example because the key of a new certificate is not written yet, the earlier ones stay in use.
/// </summary>
internal sealed class ClientTls
{
    private readonly string? _serverName;
    private readonly Trust _trust;

    /// <summary>Reads the files. Null or an empty name stands for none.</summary>
    /// <param name="certificate">The client's certificate.</param>
    /// <param name="key">Its key.</param>
    /// <param name="authority">The CA certificates for verifying members, instead of those that the system trusts.</param>
    /// <param name="serverName">The name for which each member's certificate must be valid, instead of its host.</param>
    /// <param name="log">Receives a line when renewed files cannot be used.</param>
    /// <exception cref="TrustException">A file cannot be read or used.</exception>
    public ClientTls(string? certificate, string? key, string? authority, string? serverName, ILogger? log = null)
    {
        (CertificateFile, _serverName) = (certificate, serverName);
        _trust = new Trust(new TrustFiles(certificate ?? "", key ?? "", authority ?? ""), problem =>
        {
            if (problem is not null)
                log?.LogWarning("renewed certificate files cannot be used, the earlier certificates stay in use: {Reason}", problem.Message);
        });
        if (!string.IsNullOrEmpty(authority) && _trust.Current.Verifier.IsEmpty)
            throw new TrustException(TrustPart.Cas, $"{authority} has no certificate");
    }

    public string? CertificateFile { get; }

    /// <summary>True to accept any server certificate.</summary>
    public bool SkipsVerification { get; init; }

    /// <summary>True to offer <see cref="OperatorProtocol"/>.</summary>
    public bool IsOperator { get; init; }

    /// <summary>The settings for channels to any endpoint, as of the last reading.</summary>
    public SslClientAuthenticationOptions Options => OptionsOf(_trust.Current);

    /// <summary>Opens TLS over a connection, with the certificates that the files have now.</summary>
    /// <exception cref="AuthenticationException">The handshake failed.</exception>
    public async Task<Stream> SecureAsync(Stream connection, string host, CancellationToken cancellation)
    {
        SslStream secured = new(connection);
        try
        {
            SslClientAuthenticationOptions options = OptionsOf(_trust.Refresh());
            options.TargetHost = host;
            if (IsOperator)
                options.ApplicationProtocols = [SslApplicationProtocol.Http2, new(OperatorProtocol.Name)];
            await secured.AuthenticateAsClientAsync(Channel.Completed(options), cancellation).ConfigureAwait(false);
            return secured;
        }
        catch (Exception failure)
        {
            await secured.DisposeAsync().ConfigureAwait(false);
            if (failure is IOException)
                throw new AuthenticationException(failure.Message, failure);
            throw;
        }
    }

    private SslClientAuthenticationOptions OptionsOf(TrustState state)
    {
        SslClientAuthenticationOptions options = ServerTrust.Of(() => state.Verifier);
        (options.TargetHost, options.ClientCertificateContext) = (_serverName, state.OutgoingPair);
#pragma warning disable CA5359 // --insecure-skip-tls-verify asks for exactly this.
        if (SkipsVerification)
            options.RemoteCertificateValidationCallback = static (_, _, _, _) => true;
#pragma warning restore CA5359
        return options;
    }
}
