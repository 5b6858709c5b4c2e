using System.Net;
using System.Net.Security;
using System.Runtime.CompilerServices;
using System.Runtime.Versioning;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Connections;
using Tenet.Foundation.Certificates;
using Tenet.Foundation.Certificates.Verification;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Net.Names;
using Tenet.Transport.Listening;
using Tenet.Transport.Tls.Direct;

namespace Tenet.Transport.Tls;

/// <summary>
/// Does TLS handshakes as a server and decides which clients are accepted (docs/spec/consensus.md, 4.11; docs/spec/api.md, 6.2).
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class TlsServer
{
    /// <summary>The time limit for a handshake, including all checks of the client. It is etcd's.</summary>
    public static readonly TimeSpan HandshakeMax = TimeSpan.FromSeconds(10);

    /// <summary>The default of a parameter. It stands for the two limits below.</summary>
    private const int PendingMax = 1024;

    /// <summary>What <see cref="HandshakeQueue"/> starts in four seconds if no client answers.</summary>
    private const int BegunMax = 4 * HandshakeQueue.TurnsMax;

    /// <summary>A connection that waits for its hello has no TLS memory yet. A crowd connects sooner than it sends.</summary>
    private const int SilentMax = 4096;

    private readonly TlsSettings _settings;
    private readonly ListenerKind _callers;
    private readonly ILog _log;
    private readonly TimeProvider _clock;
    private readonly CipherSuitesPolicy? _suites;
    private readonly PendingHandshakes _silent;
    private readonly HandshakeQueue _queue;
    private readonly PendingHandshakes _pending;

    [SupportedOSPlatformGuard("linux")]
    private readonly bool _callsOpenSsl;
    private readonly ConditionalWeakTable<TrustState, ServerContext> _contexts = [];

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
        : this(new TrustWatch(settings, log, clock), kind, pendingMax)
    {
    }

    /// <summary>Shares the files with other listeners and with dialers.</summary>
    /// <exception cref="TlsSettingsException">There is no certificate.</exception>
    internal TlsServer(TrustWatch watch, ListenerKind kind, int pendingMax = PendingMax)
    {
        TlsSettings settings = watch.Settings;
        TlsChecks.Check(settings);
        Watch = watch;
        _settings = settings;
        _callers = kind;
        _log = watch.Log;
        _clock = watch.Clock;
        _suites = TlsProtocols.Suites(settings);
        _callsOpenSsl = kind == ListenerKind.Clients && LibSsl.IsUsable;
        _silent = new PendingHandshakes(pendingMax == PendingMax ? SilentMax : pendingMax);
        _queue = new HandshakeQueue(_clock, _log);
        _pending = new PendingHandshakes(Math.Min(pendingMax, BegunMax));
        if (settings.TrustedCaFile.Length > 0)
            _log.Info("Loading cert pool", new("cs", new[] { settings.TrustedCaFile }), new("tlsinfo", settings.ToString()));
    }

    /// <summary>
    /// Called for each handshake that is refused for its certificate, and for each connection that is ended for it. It gets the caller's address,
    /// the name in the certificate (null if there is none; it may be forged), and the reason. It must not block or throw.
    /// </summary>
    internal Action<string, string?, string>? Refused { get; set; }

    internal TrustWatch Watch { get; }

    internal SideProtocol? Side { get; set; }

    /// <summary>True if its connections are <see cref="SslStream"/>s, which need more native memory.</summary>
    internal bool UsesSslStream => !_callsOpenSsl;

    private string Endpoint => _callers == ListenerKind.Peers ? "peer" : "client";

    private bool DemandsCertificate => _settings.ClientCertAuth || _settings.TrustedCaFile.Length > 0;

    /// <summary>
    /// Does the handshake on a connection and adds TLS to it. Refused clients are logged. The caller closes the connection in any case.
    /// </summary>
    /// <returns>True if the connection may continue.</returns>
    internal async Task<bool> OpenAsync(ConnectionContext connection, AdmissionCheck? admission)
    {
        if (await HelloAsync(connection) is not { } protocols)
            return false;
        AdmissionTicket? ticket = admission?.Invoke(connection, protocols);
        if (admission is not null && ticket is null)
            return false;
        connection.Features.Set(ticket);
        using IDisposable? turn = await _queue.WaitAsync(ticket?.Queue ?? 0);
        if (connection.HasHungUp())
            NoteUnbegun(connection, TlsFailures.EndOfFile);
        else if (turn is null)
            NoteUnbegun(connection, PendingHandshakes.TooMany);
        else if (Side is { } side && protocols.Contains(side.Name))
            await ServeSideAsync(side, connection);
        else
            return await SecureAsync(connection);
        return false;
    }

    private async Task ServeSideAsync(SideProtocol side, ConnectionContext connection)
    {
        LinkedListNode<ConnectionContext> pending = _pending.Enter(connection);
        using CancellationTokenSource timeout = new(HandshakeMax, _clock);
        try
        {
            await side.ServeAsync(connection.PlainStream(), AddressOf(connection), timeout.Token);
        }
        catch (Exception failure)
        {
            // Any exception, as in a handshake.
            NoteUnbegun(connection, TlsFailures.Text(failure));
        }
        finally
        {
            _pending.Leave(pending);
        }
    }

    /// <summary>Waits for the client's first message, and gets the protocols that it offers; null if it does not come.</summary>
    private async Task<List<string>?> HelloAsync(ConnectionContext connection)
    {
        LinkedListNode<ConnectionContext> silent = _silent.Enter(connection);
        // Connections are counted on the accept loop, which keeps their order. Their work is done on the pool.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        using CancellationTokenSource timeout = new(HandshakeMax, _clock);
        List<string>? protocols = null;
        string? problem = null;
        try
        {
            protocols = await ClientHello.WaitAsync(connection, timeout.Token);
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException or InvalidOperationException)
        {
            problem = timeout.IsCancellationRequested ? "i/o timeout" : TlsFailures.Text(failure);
        }

        if (!_silent.Leave(silent))
            problem = PendingHandshakes.TooMany;
        if (problem is null)
            return protocols;
        NoteUnbegun(connection, problem);
        return null;
    }

    private void NoteUnbegun(ConnectionContext connection, string problem) =>
        Note(connection, new Caller(), serverName: "", problem, problem == TlsFailures.EndOfFile ? LogLevel.Debug : LogLevel.Warn);

    private async Task<bool> SecureAsync(ConnectionContext connection)
    {
        Caller caller = new();
        LinkedListNode<ConnectionContext> pending = _pending.Enter(connection);
        ITlsStream stream = StreamOver(connection.RecordStream());
        (string? problem, bool gone) = await ProblemAsync(stream, caller, connection.RemoteEndPoint);
        if (!_pending.Leave(pending))
            (problem, gone) = (PendingHandshakes.TooMany, false);
        if (problem is null)
        {
            Admit(connection, stream, caller);
            return true;
        }

        Note(connection, caller, stream.TargetHostName, problem, gone ? LogLevel.Debug : LogLevel.Warn);
        if (caller.Problem is { } refusal)
            Refused?.Invoke(AddressOf(connection), NameOf(caller.Leaf), refusal);
        if (caller.Alert != CertificateAlert.None && stream is DirectStream alerted)
            await alerted.LingerAsync();
        await stream.DisposeAsync();
        return false;
    }

    private static string AddressOf(ConnectionContext connection) => connection.RemoteEndPoint?.ToString() ?? "@";

    private string? NameOf(Certificate? leaf) => leaf is null ? null : CertificateNames.NameOf(_settings, leaf);

    private void Admit(ConnectionContext connection, ITlsStream stream, Caller caller)
    {
        string? name = NameOf(caller.Leaf);
        TlsSession session = new(stream, caller.Admission?.Verdict.Leaf, _settings.ClientCertAuth ? name : null);
        session.Attach(connection, _callers);
        if (caller.Admission is not (Verdict verdict, TrustState state))
            return;
        string address = AddressOf(connection);
        Watch.Follow(stream, new TrustedConnection(verdict, state, End) { Drain = () => session.Drain?.Invoke() });

        void End(string reason)
        {
            if (!stream.IsClosed)
                connection.Abort(new ConnectionAbortedException(reason));
            _log.Warn($"ended connection on {Endpoint} endpoint", new("remote-addr", address), new("name", name), new("error", reason));
            Refused?.Invoke(address, name, reason);
        }
    }

    /// <summary>Gets the reason why the client is refused, or null; and whether it has merely disconnected.</summary>
    private async Task<(string? Problem, bool Gone)> ProblemAsync(ITlsStream stream, Caller caller, EndPoint? from)
    {
        using CancellationTokenSource timeout = new(HandshakeMax, _clock);
        try
        {
            await AuthenticateAsync(stream, caller, timeout.Token);
            caller.Problem = await AddressProblemAsync(caller, from, timeout.Token);
            return (caller.Problem, false);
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

    private ITlsStream StreamOver(Stream connection) => _callsOpenSsl ? new DirectStream(connection) : new TrustedStream(connection);

    /// <summary>Throws if the handshake fails, or if the client's certificate is refused.</summary>
    private async Task AuthenticateAsync(ITlsStream stream, Caller caller, CancellationToken cancellation)
    {
        if (!_callsOpenSsl)
        {
            await ((SslStream)stream).AuthenticateAsServerAsync(Options(caller), cancellation);
            return;
        }

        await ((DirectStream)stream).AcceptAsync(CurrentContext(), shown => Verify(caller, shown) ? CertificateAlert.None : caller.Alert, cancellation);

        // OpenSSL does not ask about a client without a certificate.
        if (caller.Problem is not null || (caller.Admission is null && !Verify(caller, [])))
            throw new IOException(caller.Problem);
    }

    [SupportedOSPlatform("linux")]
    private ServerContext CurrentContext() =>
        _contexts.GetValue(Watch.Trust.Refresh(), files => new ServerContext(files, TlsProtocols.Versions(_settings), _suites, DemandsCertificate));

    private SslServerAuthenticationOptions Options(Caller caller) => new()
    {
        ServerCertificateContext = Watch.Trust.Refresh().Pair,
        ClientCertificateRequired = DemandsCertificate,
        CertificateChainPolicy = CertificateVerifier.HandshakePolicy(),
        CertificateRevocationCheckMode = X509RevocationMode.NoCheck,
        CipherSuitesPolicy = _suites,
        EnabledSslProtocols = TlsProtocols.Versions(_settings),
        ApplicationProtocols = _callers == ListenerKind.Peers ? [SslApplicationProtocol.Http11] : [SslApplicationProtocol.Http2, SslApplicationProtocol.Http11],
        // A resumed session would not show its certificates again, and they may have been revoked since.
        AllowTlsResume = !DemandsCertificate,
        RemoteCertificateValidationCallback = (_, certificate, chain, _) => Verify(caller, certificate is X509Certificate2 leaf && chain is not null ? CertificateVerifier.Shown(leaf, chain) : []),
    };

    private bool Verify(Caller caller, List<byte[]> shown)
    {
        if (!DemandsCertificate)
            return true;
        if (shown.Count == 0)
        {
            caller.Problem = "tls: client didn't provide a certificate";
            return false;
        }

        TrustState state = Watch.Trust.Current;
        Verdict verdict = state.Verifier.OfClient(shown, _clock.GetUtcNow());
        caller.Leaf = verdict.Leaf;
        if (!verdict.IsTrusted)
            (caller.Problem, caller.Alert) = (verdict.Problem, verdict.Leaf?.NotAfter < _clock.GetUtcNow() ? CertificateAlert.Expired : CertificateAlert.None);
        else if (!CertificateNames.IsAllowed(_settings, verdict.Leaf))
            caller.Problem = CertificateNames.NotAllowed;
        else if (state.Revocation(verdict) is { } revocation)
            (caller.Problem, caller.Alert) = (revocation, CertificateAlert.Revoked);
        if (caller.Problem is not null)
            return false;
        caller.Admission = (verdict, state);
        return true;
    }

    /// <summary>Checks that a verified certificate belongs to the address that it comes from, where that is required.</summary>
    private async Task<string?> AddressProblemAsync(Caller caller, EndPoint? from, CancellationToken cancellation)
    {
        bool mustFit = _callers == ListenerKind.Metrics || (_callers == ListenerKind.Peers && !_settings.SkipClientSanVerification);
        if (!mustFit || caller.Leaf is null || from is not IPEndPoint { Address: { } address })
            return null;
        return await CallerNames.ProblemAsync(caller.Leaf.Names, address, ReverseNames.OfSystem, cancellation);
    }

    private void Note(ConnectionContext connection, Caller caller, string serverName, string problem, LogLevel level)
    {
        if (!_log.IsEnabled(level))
            return;
        string text = $"rejected connection on {Endpoint} endpoint";
        LogField from = new("remote-addr", AddressOf(connection));
        LogField name = new("server-name", serverName);
        LogField error = new("error", problem);
        if (caller.Leaf is null)
        {
            _log.Write(level, null, text, [from, name, error]);
            return;
        }

        List<string> addresses = [.. caller.Leaf.Names.Addresses.Select(static address => address.ToString())];
        _log.Write(level, null, text, [from, name, new("ip-addresses", addresses), new("dns-names", caller.Leaf.Names.Dns.ToList()), error, new("name", NameOf(caller.Leaf))]);
    }

    /// <summary>The information that a handshake has collected about its client.</summary>
    private sealed class Caller
    {
        public Certificate? Leaf { get; set; }

        /// <summary>What has admitted the certificate; null if nothing has.</summary>
        public (Verdict Verdict, TrustState State)? Admission { get; set; }

        /// <summary>What is wrong with its certificate.</summary>
        public string? Problem { get; set; }

        public CertificateAlert Alert { get; set; }
    }
}
