using System.Buffers;
using System.IO.Pipelines;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using Tenet.Foundation.Certificates.Verification;

namespace Tenet.Transport.Tls;

/// <summary>Information about a TLS connection. It is a feature of the connection and of each request on it.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class TlsSession : ITlsConnectionFeature, ITlsApplicationProtocolFeature
{
    /// <summary>The two TLS records that <see cref="SslStream"/> encrypts at once. Each buffer of the writer becomes a system call.</summary>
    private const int WriteBytes = 32 * 1024;

    private const int ReadBytes = 4 * 1024;

    /// <summary>Peers have few connections, and send whole databases over them.</summary>
    private const int PeerReadBytes = 64 * 1024;

    /// <summary>The time limit for sending the end of TLS to the client.</summary>
    private static readonly TimeSpan CloseMax = TimeSpan.FromSeconds(1);

    private readonly ITlsStream _stream;
    private Certificate? _verified;
    private X509Certificate2? _decoded;

    internal TlsSession(ITlsStream stream, Certificate? certificate, string? commonName)
    {
        _stream = stream;
        _verified = certificate;
        CommonName = commonName;
    }

    /// <summary>
    /// The common name of the client's verified certificate, if the listener uses it as the user name (empty if there is none); null
    /// otherwise. If the listener names clients by a URI, it is that URI.
    /// </summary>
    public string? CommonName { get; }

    /// <summary>The decrypted data, for code that does not use the connection's pipes.</summary>
    public Stream Stream => _stream.Stream;

    /// <summary>The verified certificate; null if none was required. It is decoded at the first use, which is slow.</summary>
    public X509Certificate2? ClientCertificate
    {
        get => _decoded ??= _verified is { } verified ? X509CertificateLoader.LoadCertificate(verified.Raw.Span) : null;
        set => (_verified, _decoded) = (null, value);
    }

    /// <summary>The negotiated protocol; empty if there is none.</summary>
    public ReadOnlyMemory<byte> ApplicationProtocol => _stream.NegotiatedApplicationProtocol.Protocol;

    /// <summary>True if HTTP/2 was negotiated.</summary>
    public bool IsHttp2 => _stream.NegotiatedApplicationProtocol == SslApplicationProtocol.Http2;

    /// <summary>A name of the verified certificate, for reports only; null if there is no certificate.</summary>
    internal string? DisplayName => _verified is { CommonName: { Length: > 0 } name } ? name : ClientCertificate?.GetNameInfo(X509NameType.SimpleName, forIssuer: false);

    /// <summary>Set by the server of the connection's protocol. It asks the client to send its next requests on a new connection.</summary>
    internal Action? Drain { get; set; }

    /// <inheritdoc/>
    public Task<X509Certificate2?> GetClientCertificateAsync(CancellationToken cancellationToken) => Task.FromResult(ClientCertificate);

    /// <summary>Adds TLS between a connection and its users.</summary>
    internal void Attach(ConnectionContext connection, ListenerKind callers)
    {
        MemoryPool<byte>? pool = connection.Features.Get<IMemoryPoolFeature>()?.MemoryPool;
        connection.Transport = new Pipes(
            PipeReader.Create(Stream, new StreamPipeReaderOptions(pool, callers == ListenerKind.Peers ? PeerReadBytes : ReadBytes, leaveOpen: true)),
            PipeWriter.Create(Stream, new StreamPipeWriterOptions(minimumBufferSize: WriteBytes, leaveOpen: true)));
        connection.Features.Set(this);
        connection.Features.Set<ITlsConnectionFeature>(this);
        connection.Features.Set<ITlsApplicationProtocolFeature>(this);
    }

    /// <summary>Tells the client that no more data follows. The owner closes the connection itself.</summary>
    public async Task CloseAsync()
    {
        try
        {
            await _stream.ShutdownAsync().WaitAsync(CloseMax);
        }
        catch (Exception)
        {
            // The client has disconnected.
        }

        await _stream.DisposeAsync();
    }

    private sealed record Pipes(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
