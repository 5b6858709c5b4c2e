using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using Microsoft.Extensions.Logging;
using Tenet.Foundation.Certificates;
using Tenet.Foundation.Certificates.Verification;

namespace Tenet.Client.Calls;

/// <summary>
/// The TLS settings of a client from PEM files, which are read again for each connection: renewed certificates need no restart. If the files
/// cannot be used, for example because the key of a new certificate is not written yet, the earlier ones stay in use.
/// </summary>
internal sealed class ClientTls
{
    private readonly string?[] _files;
    private readonly string? _serverName;
    private readonly ILogger? _log;
    private readonly Lock _reading = new();
    private string[] _texts = [];
    private SslStreamCertificateContext? _certificate;
    private CertificateVerifier _verifier = CertificateVerifier.OfSystem;

    /// <summary>Reads the files. Null or an empty name stands for none.</summary>
    /// <param name="certificate">The client's certificate.</param>
    /// <param name="key">Its key.</param>
    /// <param name="authority">The CA certificates for verifying members, instead of those that the system trusts.</param>
    /// <param name="serverName">The name for which each member's certificate must be valid, instead of its host.</param>
    /// <param name="log">Receives a line when renewed files cannot be used.</param>
    /// <exception cref="IOException">A file cannot be read.</exception>
    /// <exception cref="UnauthorizedAccessException">A file may not be read.</exception>
    /// <exception cref="FormatException">The files' certificates or the key cannot be used.</exception>
    /// <exception cref="CryptographicException">The authority's file is malformed.</exception>
    public ClientTls(string? certificate, string? key, string? authority, string? serverName, ILogger? log = null)
    {
        (_files, _serverName, _log) = ([certificate, key, authority], serverName, log);
        Read();
    }

    /// <summary>The settings for channels to any endpoint, as of the last reading.</summary>
    public SslClientAuthenticationOptions Options => ServerCertificate.VerifiedBy(_verifier, new() { TargetHost = _serverName, ClientCertificateContext = _certificate });

    /// <summary>True if the exception means that the files cannot be used.</summary>
    public static bool IsProblem(Exception failure) => failure is IOException or UnauthorizedAccessException or FormatException or CryptographicException;

    /// <summary>Opens TLS over a connection, with the certificates that the files have now.</summary>
    /// <exception cref="AuthenticationException">The handshake failed.</exception>
    public async Task<Stream> SecureAsync(Stream connection, string host, CancellationToken cancellation)
    {
        SslStream secured = new(connection);
        try
        {
            SslClientAuthenticationOptions options = Current();
            options.TargetHost = host;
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

    private SslClientAuthenticationOptions Current()
    {
        lock (_reading)
        {
            try
            {
                Read();
            }
            catch (Exception failure) when (IsProblem(failure))
            {
                _log?.LogWarning("renewed certificate files cannot be used, the earlier certificates stay in use: {Reason}", failure.Message);
            }

            return Options;
        }
    }

    private void Read()
    {
        string[] texts = [.. _files.Select(static file => string.IsNullOrEmpty(file) ? "" : File.ReadAllText(file))];
        if (texts.SequenceEqual(_texts))
            return;
        SslStreamCertificateContext? certificate = string.IsNullOrEmpty(_files[0]) ? null : PemKeyPair.Read(texts[0], texts[1]);
        CertificateVerifier verifier = CertificateVerifier.OfSystem;
        if (!string.IsNullOrEmpty(_files[2]))
        {
            verifier = CertificateVerifier.OfPem(texts[2]);
            if (verifier.IsEmpty)
                throw new FormatException($"{_files[2]} has no certificate");
        }

        (_texts, _certificate, _verifier) = (texts, certificate, verifier);
    }
}
