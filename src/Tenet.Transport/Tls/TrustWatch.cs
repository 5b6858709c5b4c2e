using System.Globalization;
using Tenet.Foundation.Certificates;
using Tenet.Foundation.Guests;
using Tenet.Foundation.Logging;

namespace Tenet.Transport.Tls;

/// <summary>
/// Follows the files of one set of TLS settings for all listeners and dialers that share them. It logs reloads and expiry, and ends the
/// connections that new files no longer admit. It has a timer only while it has connections or is kept.
/// </summary>
internal sealed class TrustWatch
{
    /// <summary>The time between two looks at the files. With <see cref="TrustedConnections.Grace"/> it is less than a second.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

    private static readonly TimeSpan WarningPause = TimeSpan.FromDays(1);

    private readonly bool _onlyDials;
    private readonly TrustedConnections _connections;
    private readonly Lock _lock = new();
    private readonly Dictionary<(Expiry Expiry, bool IsOver), DateTimeOffset> _warned = [];
    private ITimer? _timer;
    private bool _isKept;
    private bool _isStopped;

    /// <param name="settings">The settings.</param>
    /// <param name="log">Receives reloads, their failures, and certificates that expire.</param>
    /// <param name="clock">Null for the system's clock.</param>
    /// <param name="onlyDials">True if no listener uses the settings.</param>
    /// <param name="revoked">Gets the revocations that are in no file.</param>
    /// <exception cref="TlsSettingsException">The settings contradict each other, or a file is invalid.</exception>
    public TrustWatch(TlsSettings settings, ILog log, TimeProvider? clock = null, bool onlyDials = false, Func<IRevokedCertificates?>? revoked = null)
    {
        if (!settings.IsEmpty)
            TlsChecks.Check(settings);
        (Settings, Log, Clock, _onlyDials) = (settings, log, clock ?? TimeProvider.System, onlyDials);
        try
        {
            Trust = new Trust(FilesOf(settings) with { Serves = !onlyDials }, Reloaded) { Revoked = revoked };
        }
        catch (TrustException failure)
        {
            throw new TlsSettingsException(failure.Message, failure);
        }

        _connections = new TrustedConnections(Trust, Clock);
        WarnOfExpiry(Trust.Current);
    }

    public TlsSettings Settings { get; }

    public ILog Log { get; }

    public TimeProvider Clock { get; }

    public Trust Trust { get; }

    /// <summary>False if there is nothing to follow.</summary>
    public bool HasFiles => !Settings.IsEmpty || Settings.TrustedCaFile.Length > 0;

    /// <summary>Follows the files also while there is no connection, until <see cref="Stop"/>.</summary>
    public void Keep()
    {
        lock (_lock)
        {
            _isKept = true;
            Schedule();
        }
    }

    /// <summary>Ends the timer for good.</summary>
    public void Stop()
    {
        lock (_lock)
        {
            _isStopped = true;
            _timer?.Dispose();
        }
    }

    /// <summary>Ends the connection if later files do not admit it, until its stream is disposed.</summary>
    public void Follow(ITlsStream stream, TrustedConnection connection)
    {
        if (!HasFiles)
            return;
        _connections.Add(connection);
        stream.Closed = () => _connections.Remove(connection);
        lock (_lock)
            Schedule();
    }

    /// <summary>Without a certificate, nobody listens, and the other files of the listener mean nothing.</summary>
    private static TrustFiles FilesOf(TlsSettings settings) => settings.IsEmpty
        ? new TrustFiles("", "", settings.TrustedCaFile)
        : new TrustFiles(settings.CertFile, settings.KeyFile, settings.TrustedCaFile)
        {
            OutgoingCert = settings.ClientCertFile,
            OutgoingKey = settings.ClientKeyFile,
            Crl = settings.CrlFile,
        };

    /// <summary>Each look gets a timer of its own, so looks never overlap if the disk is slow. Holds the lock.</summary>
    private void Schedule()
    {
        bool isNeeded = HasFiles && !_isStopped && (_isKept || !_connections.IsEmpty);
        if (_timer is null && isNeeded)
            _timer = Guard.Timer(Clock, Look, Interval, Timeout.InfiniteTimeSpan, Log);
    }

    private void Look()
    {
        try
        {
            long began = Clock.GetTimestamp();
            TrustState state = Trust.Refresh();
            _connections.Judge(state, began);
            WarnOfExpiry(state);
        }
        catch (Exception failure)
        {
            // The next look must still be scheduled.
            Log.Error("failed to check the TLS files", new LogField("error", failure));
        }

        lock (_lock)
        {
            _timer?.Dispose();
            _timer = null;
            Schedule();
        }
    }

    private void Reloaded(TrustException? problem)
    {
        if (problem is null)
        {
            Log.Info("reloaded the TLS files", new LogField("tls-info", Settings.ToString()));
            return;
        }

        LogField error = new("error", problem.Message);
        LogField effect = new("effect", "the earlier certificates, CAs and revocation lists stay in force");
        if (problem.Part is TrustPart.Cas or TrustPart.Crls)
        {
            Log.Warn("failed to reload the TLS files", error, effect);
            return;
        }

        // These four lines are etcd's.
        bool isOutgoing = problem.Part == TrustPart.OutgoingPair;
        string side = isOutgoing || _onlyDials ? "client" : "peer";
        Log.Warn(
            problem.IsMissingFile ? $"failed to find {side} cert files" : $"failed to create {side} certificate",
            new("cert-file", isOutgoing ? Settings.ClientCertFile : Settings.CertFile),
            new("key-file", isOutgoing ? Settings.ClientKeyFile : Settings.KeyFile),
            error,
            effect);
    }

    /// <summary>Warns once a day of each certificate whose renewal is overdue, and at once when it expires.</summary>
    private void WarnOfExpiry(TrustState state)
    {
        DateTimeOffset now = Clock.GetUtcNow();
        foreach (((Expiry, bool) warning, DateTimeOffset time) in _warned)
        {
            if (now - time >= WarningPause)
                _warned.Remove(warning);
        }

        foreach (Expiry expiry in state.Expiries)
        {
            bool isOver = now > expiry.NotAfter;
            if (!expiry.IsOverdue(now) || !_warned.TryAdd((expiry, isOver), now))
                continue;
            Log.Warn(
                isOver ? "a certificate has expired" : "a certificate expires soon",
                new("file", expiry.Path),
                new("subject", expiry.Subject),
                new("not-after", expiry.NotAfter.UtcDateTime.ToString("yyyy-MM-ddTHH:mm:ssZ", CultureInfo.InvariantCulture)),
                new("advice", "replace it in the file; no restart is needed"));
        }
    }
}
