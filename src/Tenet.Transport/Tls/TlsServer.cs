using System.Net;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Connections;
using Tenet.Foundation.Certificates.Verification;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Net.Names;
using Tenet.Transport.Listening;

namespace Tenet.Transport.Tls;

/// <summary>
/// Does TLS handshakes as a server and decides which clients are accepted (docs/spec/consensus.md, 4.11; docs/spec/api.md, 6.2).
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class TlsServer
{
    /// <summary>The time limit for a handshake, including all checks of the client. It is etcd's.</summary>
    public static readonly TimeSpan HandshakeMax = TimeSpan.FromSeconds(10);

    /// <summary>The maximum number of running handshakes of a listener.</summary>
    private const int PendingMax = 1024;

    private readonly TlsSettings _settings;
    private readonly ListenerKind _callers;
    private readonly ILog _log;
    private readonly TimeProvider _clock;
    private readonly KeyPairFiles _pair;
    private readonly CertificateVerifier _trusted;
    private readonly CipherSuitesPolicy? _suites;
    private readonly PendingHandshakes _pending;

    /// <summary>Overload for programs that use the former name of <see cref="ListenerKind"/>.</summary>
    [Obsolete("Use ListenerKind.")]
    [EditorBrowsable(EditorBrowsableState.Never)]
    public TlsServer(TlsSettings settings, TlsDoor door, ILog log, TimeProvider? clock = null, int pendingMax = PendingMax)
        : this(settings, (ListenerKind)door, log, clock, pendingMax)
    {
    }

    /// <summary>Reads all files once, so that invalid ones are reported at start.</summary>
    /// <param name="settings">The settings.</param>
    /// <param name="kind">The kind of callers.</param>
    /// <param name="log">Receives refused connections.</param>
    /// <param name="clock">Measures the time limit; null for the system's clock.</param>
    /// <param name="pendingMax">The maximum number of running handshakes.</param>
    /// <exception cref="TlsSettingsException">The settings contradict each other, or a file is invalid.</exception>
    public TlsServer(TlsSettings settings, ListenerKind kind, ILog log, TimeProvider? clock = null, int pendingMax = PendingMax)
    {
        TlsChecks.Check(settings);
        _settings = settings;
        _callers = kind;
        _log = log;
        _clock = clock ?? TimeProvider.System;
        _pair = new KeyPairFiles(settings.CertFile, settings.KeyFile);
        _trusted = TrustedCaFile.Load(settings.TrustedCaFile);
        _suites = TlsProtocols.Suites(settings);
        _pending = new PendingHandshakes(pendingMax);
        if (settings.TrustedCaFile.Length > 0)
            log.Info("Loading cert pool", new("cs", new[] { settings.TrustedCaFile }), new("tlsinfo", settings.ToString()));
    }

    private bool DemandsCertificate => _settings.ClientCertAuth || _settings.TrustedCaFile.Length > 0;

    /// <summary>
    /// Does the handshake on a connection and adds TLS to it. Refused clients are logged. The caller closes the connection in any case.
    /// </summary>
    /// <returns>True if the connection may continue.</returns>
    internal async Task<bool> OpenAsync(ConnectionContext connection)
    {
        Caller caller = new();
        LinkedListNode<ConnectionContext> pending = _pending.Enter(connection);
        SslStream stream = new(connection.PlainStream(), leaveInnerStreamOpen: false);
        // Handshakes are counted on the accept loop, so that their order is that of their connections. Their work is done on the pool.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        (string? problem, bool gone) = await ProblemAsync(stream, caller, connection.RemoteEndPoint);
        if (!_pending.Leave(pending))
            (problem, gone) = ("too many handshakes at once", false);
        if (problem is null)
        {
            string? name = _settings.ClientCertAuth ? caller.Leaf?.CommonName : null;
            new TlsSession(stream, caller.Shown, name).Attach(connection);
            return true;
        }

        Note(connection, caller, stream.TargetHostName, problem, gone ? LogLevel.Debug : LogLevel.Warn);
        await stream.DisposeAsync();
        return false;
    }

    /// <summary>Gets the reason why the client is refused, or null; and whether it has merely disconnected.</summary>
    private async Task<(string? Problem, bool Gone)> ProblemAsync(SslStream stream, Caller caller, EndPoint? from)
    {
        using CancellationTokenSource timeout = new(HandshakeMax, _clock);
        try
        {
            await stream.AuthenticateAsServerAsync(Options(caller), timeout.Token);
            return (await RefusalAsync(caller, from, timeout.Token), false);
        }
        catch (Exception failure)
        {
            // Any exception: there is no list of what the TLS library throws for malformed handshakes, and the failure concerns only this
            // connection.
            if (timeout.IsCancellationRequested)
                return ("i/o timeout", false);
            string text = caller.Problem ?? TlsFailures.Text(failure);
            return (text, text == TlsFailures.EndOfFile);
        }
    }

    private SslServerAuthenticationOptions Options(Caller caller) => new()
    {
        ServerCertificateContext = LoadPair(),
        ClientCertificateRequired = DemandsCertificate,
        CertificateChainPolicy = CertificateVerifier.HandshakePolicy(),
        CertificateRevocationCheckMode = X509RevocationMode.NoCheck,
        CipherSuitesPolicy = _suites,
        EnabledSslProtocols = TlsProtocols.Versions(_settings),
        ApplicationProtocols = _callers == ListenerKind.Peers ? [SslApplicationProtocol.Http11] : [SslApplicationProtocol.Http2, SslApplicationProtocol.Http11],
        // A resumed session would not contain the certificate.
        AllowTlsResume = !DemandsCertificate,
        RemoteCertificateValidationCallback = (_, certificate, chain, _) => !DemandsCertificate || Verify(caller, certificate as X509Certificate2, chain),
    };

    private SslStreamCertificateContext LoadPair()
    {
        try
        {
            return _pair.Load();
        }
        catch (Exception failure) when (failure is IOException or TlsSettingsException)
        {
            string text = failure is FileNotFoundException ? "failed to find peer cert files" : "failed to create peer certificate";
            _log.Warn(text, new("cert-file", _pair.CertFile), new("key-file", _pair.KeyFile), new("error", failure.Message));
            throw;
        }
    }

    private bool Verify(Caller caller, X509Certificate2? leaf, X509Chain? chain)
    {
        if (leaf is null || chain is null)
        {
            caller.Problem = "tls: client didn't provide a certificate";
            return false;
        }

        Verdict verdict = _trusted.OfClient(leaf, chain, _clock.GetUtcNow());
        caller.Leaf = verdict.Leaf;
        caller.Serials = [leaf.SerialNumber, .. chain.ChainPolicy.ExtraStore.Select(static shown => shown.SerialNumber)];
        if (!verdict.IsTrusted)
            caller.Problem = verdict.Problem;
        else if (!CertificateNames.IsAllowed(_settings, verdict.Leaf))
            caller.Problem = CertificateNames.NotAllowed;
        else
            caller.Shown = X509CertificateLoader.LoadCertificate(leaf.RawDataMemory.Span);
        return caller.Problem is null;
    }

    /// <summary>Checks the client after its certificate is verified.</summary>
    private async Task<string?> RefusalAsync(Caller caller, EndPoint? from, CancellationToken cancellation)
    {
        if (caller.Leaf is null)
            return null;
        bool mustFit = _callers == ListenerKind.Metrics || (_callers == ListenerKind.Peers && !_settings.SkipClientSanVerification);
        if (mustFit && from is IPEndPoint { Address: { } address } && await CallerNames.ProblemAsync(caller.Leaf.Names, address, ReverseNames.OfSystem, cancellation) is { } problem)
            return problem;
        if (_settings.CrlFile.Length == 0)
            return null;
        HashSet<string> revoked = RevocationList.Load(_settings.CrlFile);
        return caller.Serials.FirstOrDefault(revoked.Contains) is { } serial ? $"transport: certificate serial {serial.ToLowerInvariant()} revoked" : null;
    }

    private void Note(ConnectionContext connection, Caller caller, string serverName, string problem, LogLevel level)
    {
        if (!_log.IsEnabled(level))
            return;
        string text = $"rejected connection on {(_callers == ListenerKind.Peers ? "peer" : "client")} endpoint";
        LogField from = new("remote-addr", connection.RemoteEndPoint?.ToString() ?? "@");
        LogField name = new("server-name", serverName);
        LogField error = new("error", problem);
        if (caller.Leaf is null)
        {
            _log.Write(level, null, text, [from, name, error]);
            return;
        }

        List<string> addresses = [.. caller.Leaf.Names.Addresses.Select(static address => address.ToString())];
        _log.Write(level, null, text, [from, name, new("ip-addresses", addresses), new("dns-names", caller.Leaf.Names.Dns.ToList()), error]);
    }

    /// <summary>The information that a handshake has collected about its client.</summary>
    private sealed class Caller
    {
        public Certificate? Leaf { get; set; }

        /// <summary>The same certificate, for the session.</summary>
        public X509Certificate2? Shown { get; set; }

        /// <summary>The serial numbers of all certificates that it sent, in hexadecimal.</summary>
        public IReadOnlyList<string> Serials { get; set; } = [];

        public string? Problem { get; set; }
    }
}
