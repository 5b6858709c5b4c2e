using Microsoft.Extensions.Configuration;
using Tenet.Client;

namespace Tenet.Extensions.Configuration;

/// <summary>
/// Settings that follow a prefix. They are read once, and watched from that revision on, so no change is missed. Changes of one transaction
/// become visible together. While the cluster does not answer, the last settings stay.
/// </summary>
internal sealed class TenetConfigurationProvider(TenetClient client, bool ownsClient, string prefix, TenetConfigurationOptions options) : ConfigurationProvider, IDisposable
{
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _stopping = new();
    private readonly KeyRange _range = KeyRange.Prefix(prefix);
    private readonly ValueReader _reader = new(options);
    private SortedDictionary<string, string> _values = new(StringComparer.Ordinal);
    private Task? _following;

    /// <summary>Reads the settings. A configuration is read before anything runs, so this waits.</summary>
    /// <exception cref="InvalidOperationException">The cluster does not answer, or a value is malformed, and the settings are not optional.</exception>
    public override void Load()
    {
        if (_following is not null)
            return;
        long? revision = null;
        try
        {
            revision = Task.Run(LoadAsync).GetAwaiter().GetResult();
        }
        catch (Exception failure)
        {
            if (!TryRestore() && !options.Optional)
                throw new InvalidOperationException($"the settings below '{prefix}' cannot be read: {failure.Message}", failure);
            options.Failed?.Invoke(failure);
        }

        _following = FollowAsync(revision, _stopping.Token);
    }

    /// <summary>Stops following. The last settings stay.</summary>
    public void Dispose()
    {
        if (_stopping.IsCancellationRequested)
            return;
        _stopping.Cancel();
        _stopping.Dispose();
        // Not awaited: the caller may be inside a change callback, which the task waits for.
        if (ownsClient)
            _ = CloseAsync();
    }

    private async Task CloseAsync()
    {
        if (_following is not null)
            await _following.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await client.DisposeAsync().ConfigureAwait(false);
    }

    private async Task<long> LoadAsync()
    {
        using CancellationTokenSource timeout = new(options.LoadTimeout, client.TimeProvider);
        using CancellationTokenSource limit = CancellationTokenSource.CreateLinkedTokenSource(_stopping.Token, timeout.Token);
        try
        {
            return await ReadAsync(limit.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!_stopping.IsCancellationRequested)
        {
            throw new TimeoutException($"no answer within {options.LoadTimeout.TotalSeconds} s");
        }
    }

    private async Task<long> ReadAsync(CancellationToken stop)
    {
        RangeResult read = await client.Kv.RangeAsync(_range, cancellation: stop).ConfigureAwait(false);
        SortedDictionary<string, string> values = new(StringComparer.Ordinal);
        foreach (KeyValue item in read.Items)
            values[item.KeyText] = item.ValueText;
        Show(values);
        Keep();
        return read.Revision;
    }

    private async Task FollowAsync(long? revision, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            try
            {
                if (revision is null)
                {
                    revision = await ReadAsync(stop).ConfigureAwait(false);
                    OnReload();
                }

                await foreach (WatchBatch batch in client.Watch.BatchesAsync(_range, new WatchOptions { StartRevision = revision.Value + 1 }, stop).ConfigureAwait(false))
                {
                    // Advances first: a malformed batch is not read again, and the next one may correct it.
                    revision = batch.Revision;
                    Apply(batch);
                }
            }
            catch (CompactedException)
            {
                // The changes in between are gone, but the present state can be read.
                revision = null;
            }
            catch (OperationCanceledException) when (stop.IsCancellationRequested)
            {
                return;
            }
            catch (Exception failure)
            {
                options.Failed?.Invoke(failure);
                await Task.Delay(s_pause, client.TimeProvider, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    private void Apply(WatchBatch batch)
    {
        if (batch.Events.Count == 0)
            return;
        SortedDictionary<string, string> values = new(_values, StringComparer.Ordinal);
        foreach (WatchEvent change in batch.Events)
        {
            if (change.Kind == WatchEventKind.Delete)
                values.Remove(change.Item.KeyText);
            else
                values[change.Item.KeyText] = change.Item.ValueText;
        }

        // Stored even if a value is malformed: the change that corrects it may touch only that key.
        _values = values;
        Show(values);
        Keep();
        OnReload();
    }

    /// <summary>Loads the settings from the cache file of the last run. Returns false if there are none that can be used.</summary>
    private bool TryRestore()
    {
        if (options.CacheFile is null || !File.Exists(options.CacheFile))
            return false;
        try
        {
            SortedDictionary<string, string> kept = SettingsFile.Read(options.CacheFile);
            if (kept.Keys.FirstOrDefault(key => !key.StartsWith(prefix, StringComparison.Ordinal)) is { } other)
                throw new InvalidDataException($"{options.CacheFile} has settings of another prefix: '{other}' is not below '{prefix}'. Give each prefix a file of its own");
            Show(kept);
            return true;
        }
        catch (Exception failure)
        {
            options.Failed?.Invoke(failure);
            return false;
        }
    }

    private void Keep()
    {
        if (options.CacheFile is null)
            return;
        try
        {
            SettingsFile.Write(options.CacheFile, _values);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            options.Failed?.Invoke(failure);
        }
    }

    /// <summary>Readers see the settings from before or after a batch, never some of it.</summary>
    private void Show(SortedDictionary<string, string> values)
    {
        Dictionary<string, string?> settings = new(StringComparer.OrdinalIgnoreCase);
        foreach ((string key, string value) in values)
        {
            foreach ((string name, string? setting) in _reader.Read(key[prefix.Length..], value))
                settings[name] = setting;
        }

        _values = values;
        Data = settings;
    }
}
