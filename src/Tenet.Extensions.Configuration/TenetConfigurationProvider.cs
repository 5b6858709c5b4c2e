using Microsoft.Extensions.Configuration;
using Tenet.Client;

namespace Tenet.Extensions.Configuration;

/// <summary>
/// Settings that follow a prefix. Changes of one transaction become visible together. While the cluster does not answer, the last settings
/// stay.
/// </summary>
internal sealed class TenetConfigurationProvider : ConfigurationProvider, IDisposable
{
    private readonly TenetClient? _ownClient;
    private readonly string _prefix;
    private readonly TenetConfigurationOptions _options;
    private readonly FailureReports _reports;
    private readonly SettingsKeys _keys;
    private readonly OwnMembers _members;

    // Cancelled but never disposed, so that Dispose need not wait for a load that uses it.
    private readonly CancellationTokenSource _stopping = new();

    // Guards the fields below. A load holds it while it reads, so that nothing newer is shown before its result.
    private readonly Lock _lock = new();
    private readonly List<Action> _callbacks = [];
    private Settings _settings;

    /// <summary>What the cluster has, while the application's validation refuses it.</summary>
    private Settings? _refused;
    private CancellationTokenSource? _follower;
    private bool _isCached;

    public TenetConfigurationProvider(TenetClient client, bool ownsClient, string prefix, TenetConfigurationOptions options, OwnMembers members)
    {
        (_prefix, _options, _members) = (prefix, options, members);
        _ownClient = ownsClient ? client : null;
        _reports = new FailureReports(prefix, options);
        ValueReader reader = new(options);
        _keys = new SettingsKeys(client, prefix, reader, _reports);
        _settings = new Settings(prefix, reader);
    }

    /// <summary>Reads the settings and waits for them. Only the first load throws; a later one reports its failure and keeps the settings.</summary>
    /// <exception cref="InvalidOperationException">The keys cannot be read or fail validation, and the settings are neither optional nor cached.</exception>
    /// <exception cref="FormatException">A value is malformed, and the settings are neither optional nor cached.</exception>
    public override void Load()
    {
        try
        {
            Update(LoadAndFollow, _stopping.Token);
        }
        catch (Exception)
        {
            // A configuration does not dispose a provider that failed to load.
            CloseOwnClient();
            _members.Abandon();
            throw;
        }
    }

    /// <summary>Stops following. The last settings stay.</summary>
    public void Dispose()
    {
        _stopping.Cancel();
        CloseOwnClient();
    }

    // Not awaited: the caller may be a change callback on one of the client's threads.
    private void CloseOwnClient() => _ = _ownClient?.DisposeAsync().AsTask();

    /// <summary>Makes a change under the lock. The application's callbacks run afterwards, because they may call <see cref="Load"/>.</summary>
    private void Update(Action change, CancellationToken stop)
    {
        Action[] callbacks = [];
        try
        {
            lock (_lock)
            {
                try
                {
                    if (!stop.IsCancellationRequested)
                        change();
                }
                finally
                {
                    callbacks = [.. _callbacks];
                    _callbacks.Clear();
                }
            }
        }
        finally
        {
            foreach (Action callback in callbacks)
                callback();
        }
    }

    private void LoadAndFollow()
    {
        bool isFirst = _follower is null;
        Dictionary<string, string> values;
        try
        {
            values = isFirst ? ReadFirst() : Read();
        }
        catch (Exception failure)
        {
            if (isFirst)
                StartWithoutCluster(failure);
            else if (!_stopping.IsCancellationRequested)
                Report("were not read again", failure);
            return;
        }

        if (isFirst)
            Start(FirstSettings(values));
        else
            Offer(values);
        Follow(null);
    }

    private Dictionary<string, string> Read() => Task.Run(() => _keys.ReadAsync(_options.LoadTimeout, _stopping.Token)).GetAwaiter().GetResult();

    /// <summary>A read that began before the own member served has not had its time, so it is repeated.</summary>
    private Dictionary<string, string> ReadFirst()
    {
        bool mayWait = _options is { Optional: false, GivenLoadTimeout: null } && !File.Exists(_options.CacheFile);
        while (mayWait && _members.AreStarting)
        {
            try
            {
                return Read();
            }
            catch (TimeoutException failure) when (!_members.HaveFailed)
            {
                // At once, although the lock is held: the configuration does not have this provider yet.
                _reports.Report("wait for a majority of this service's members", failure);
            }
        }

        return Read();
    }

    private Settings FirstSettings(Dictionary<string, string> values)
    {
        Settings first = _settings.Next(values);
        if (first.Malformed is not [var malformed, ..])
            return first;
        if (ReadCache() is { } cached)
            return cached.Next(values);
        return _options.Optional ? first : throw new FormatException(CannotBeRead(malformed), malformed);
    }

    private void Start(Settings first)
    {
        if (RefusalOf(first) is not { } refusal)
        {
            Accept(first);
            return;
        }

        Settings? cached = ReadCache();
        if (cached is null && !_options.Optional)
            throw new InvalidOperationException($"the settings below '{_prefix}' fail validation: {refusal.Message}", refusal);
        Report(cached is null ? "fail validation, and are not loaded yet" : "fail validation, so they come from the cache file", refusal);
        _refused = first;
        Show(cached ?? _settings);
    }

    /// <summary>Accepts what the cluster has now, unless the application refuses it. A refusal is reported once.</summary>
    private void Offer(IReadOnlyDictionary<string, string> values)
    {
        Settings next = _settings.Next(values);
        if (_refused?.IsSameAs(next) == true)
            return;
        _refused = null;
        if (next.IsSameAs(_settings) || RefusalOf(next) is not { } refusal)
        {
            Accept(next);
            return;
        }

        _refused = next;
        Report("fail validation, so the last good ones stay", refusal);
    }

    private Exception? RefusalOf(Settings settings)
    {
        try
        {
            _options.Validate?.Invoke(new ConfigurationBuilder().AddInMemoryCollection(settings.ByName).Build());
            return null;
        }
        catch (Exception refusal)
        {
            return refusal;
        }
    }

    private void StartWithoutCluster(Exception failure)
    {
        Settings? cached = ReadCache();
        if (cached is null && !_options.Optional)
            throw new InvalidOperationException(CannotBeRead(failure) + _members.Remarks, failure);
        Report(cached is null ? "are not loaded yet" : "come from the cache file", failure);
        Show(cached ?? _settings);
        Follow(failure);
    }

    private string CannotBeRead(Exception cause) => $"the settings below '{_prefix}' cannot be read: {FailureReports.TextOf(cause)}";

    /// <summary>
    /// Replaces the follower, which may hold changes that are older than what was just read. Revisions cannot tell, because a restore sets them
    /// back.
    /// </summary>
    private void Follow(Exception? reported)
    {
        _follower?.Cancel();
        _follower?.Dispose();
        _follower = CancellationTokenSource.CreateLinkedTokenSource(_stopping.Token);
        CancellationToken stop = _follower.Token;
        _ = Task.Run(() => _keys.FollowAsync(Changed, reported, stop), stop);

        void Changed(IReadOnlyDictionary<string, string> values) => Update(() => Offer(values), stop);
    }

    private void Accept(Settings next)
    {
        _isCached &= next.GoodValues.SequenceEqual(_settings.GoodValues);
        Show(next);
        WriteCache();
    }

    private void Show(Settings next)
    {
        foreach (FormatException problem in next.ProblemsSince(_settings))
            Report("leave out a value", problem);
        if (!next.IsSameAs(_settings))
        {
            // One assignment, so that readers never see a part of a transaction.
            Data = new Dictionary<string, string?>(next.ByName, StringComparer.OrdinalIgnoreCase);
            _callbacks.Add(Announce);
        }

        _settings = next;
    }

    private void Announce()
    {
        try
        {
            OnReload();
        }
        catch (Exception failure)
        {
            _reports.Report("changed, and a change callback threw", failure);
        }
    }

    private void Report(string effect, Exception failure) => _callbacks.Add(() => _reports.Report(effect, failure));

    /// <summary>Gets the settings of the last run; null if there are none that can be used.</summary>
    private Settings? ReadCache()
    {
        if (!File.Exists(_options.CacheFile))
            return null;
        try
        {
            Settings cached = _settings.Next(SettingsFile.Read(_options.CacheFile, _prefix));
            Exception? fault = cached.Malformed is [var malformed, ..] ? malformed : RefusalOf(cached);
            return fault is null ? cached : throw fault;
        }
        catch (Exception failure)
        {
            Report("cannot be read from the cache file", failure);
            return null;
        }
    }

    private void WriteCache()
    {
        if (_isCached || _options.CacheFile is null)
            return;

        // Set also if the write fails: the next change tries again.
        _isCached = true;
        try
        {
            SettingsFile.Write(_options.CacheFile, _settings.GoodValues);
        }
        catch (Exception failure)
        {
            Report("were not written to the cache file", failure);
        }
    }
}
