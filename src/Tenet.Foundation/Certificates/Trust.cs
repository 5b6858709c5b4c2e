namespace Tenet.Foundation.Certificates;

/// <summary>
/// The key pairs, CAs and revocation lists of one party, from files that may be replaced at any time. They are replaced together or not at all:
/// while one file is missing, incomplete or does not fit the others, all earlier ones stay in force. Any thread.
/// </summary>
internal sealed class Trust
{
    /// <summary>How often files are read in a row if they change meanwhile.</summary>
    private const int ReadingsMax = 3;

    private static readonly TimeSpan RenamingTime = TimeSpan.FromMilliseconds(100);

    private readonly TrustFiles _files;
    private readonly Action<TrustException?> _reloaded;
    private readonly Lock _reloading = new();
    private volatile Dictionary<string, FileReading> _seen;
    private volatile TrustState _current;
    private volatile TrustException? _problem;

    /// <param name="files">The paths.</param>
    /// <param name="reloaded">Called with null when new files are in force, and once with each problem of new files.</param>
    /// <exception cref="TrustException">A file cannot be read or used.</exception>
    public Trust(TrustFiles files, Action<TrustException?> reloaded)
    {
        (_files, _reloaded) = (files, reloaded);
        _seen = files.All.ToDictionary(static file => file.Path, static file => new FileReading(file.Path, file.Part));
        try
        {
            _current = new TrustState(files, _seen, earlier: null);
        }
        catch (TrustException failure) when (failure.Message == PemKeyPair.Mismatch)
        {
            // A key and its certificate are not replaced at the same moment, and there are no earlier ones to go on with.
            SpinWait.SpinUntil(() => !AreCurrent(_seen), RenamingTime);
            _seen = ReadTogether() ?? _seen;
            _current = new TrustState(files, _seen, earlier: null);
        }
    }

    /// <summary>Gets further revocations. Each <see cref="Refresh"/> calls it.</summary>
    public Func<IRevokedCertificates?>? Revoked { get; init; }

    /// <summary>What is in force, as of the last <see cref="Refresh"/>.</summary>
    public TrustState Current => _current;

    /// <summary>Why the present files are not in force; null if they are.</summary>
    public TrustException? Problem => _problem;

    /// <summary>Reads the files, and gets what is in force now. Files are parsed only if one has changed.</summary>
    public TrustState Refresh()
    {
        if (AreCurrent(_seen) && Revoked?.Invoke() == _current.Recorded)
            return _current;
        lock (_reloading)
        {
            if (!AreCurrent(_seen) && ReadTogether() is { } readings)
                Reload(readings);

            // These also count while the files cannot be used.
            _current = _current.With(Revoked?.Invoke());
            return _current;
        }
    }

    private static bool AreCurrent(Dictionary<string, FileReading> readings) => readings.Values.All(static reading => reading.IsCurrent());

    /// <summary>Gets the files as they were at one moment, although Kubernetes may swap their directory between two of them; null if they keep changing.</summary>
    private Dictionary<string, FileReading>? ReadTogether()
    {
        for (int i = 0; i < ReadingsMax; i++)
        {
            Dictionary<string, FileReading> readings = _seen.ToDictionary(static file => file.Key, static file => file.Value.Renewed());
            if (AreCurrent(readings))
                return readings;
        }

        return null;
    }

    private void Reload(Dictionary<string, FileReading> readings)
    {
        TrustException? problem = null;
        try
        {
            _current = new TrustState(_files, readings, _current);
        }
        catch (TrustException failure)
        {
            problem = failure;
        }

        bool isKnown = problem is not null && problem.Message == _problem?.Message;
        _problem = problem;
        // After the state, so that whoever finds these readings current also finds their state.
        _seen = readings;
        if (!isKnown)
            _reloaded(problem);
    }
}
