using System.Text;
using Google.Protobuf;
using Tenet.Client;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Wire;

namespace Tenet.Extensions.Configuration;

/// <summary>Reads and follows the keys below a prefix, except those of locks, elections and Data Protection.</summary>
internal sealed class SettingsKeys(TenetClient client, string prefix, ValueReader reader, FailureReports reports)
{
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(1);

    /// <exception cref="TimeoutException">The cluster did not answer in time.</exception>
    /// <exception cref="CallException">The read failed for another reason.</exception>
    public async Task<Dictionary<string, string>> ReadAsync(TimeSpan timeout, CancellationToken stop)
    {
        ByteString first = ByteString.CopyFromUtf8(prefix);
        RangeRequest request = new() { Key = first.IsEmpty ? ByteString.CopyFrom(0) : first, RangeEnd = PrefixRange.EndOf(first) };
        try
        {
            // A call that reaches its own deadline names the cause. A cancelled one does not.
            RangeResponse read = await client.Invoker.UnaryAsync(KvMethods.Range, request, new CallOptions { Timeout = timeout }, stop).ConfigureAwait(false);
            Dictionary<string, string> values = [];
            foreach (Protocol.Mvccpb.KeyValue item in read.Kvs)
                Put(values, item.Key.Memory, item.Value.Memory, item.Lease);
            return values;
        }
        catch (CallException failure) when (failure.Code == StatusCode.DeadlineExceeded)
        {
            throw new TimeoutException($"no answer within {timeout.TotalSeconds} s: {failure.Message}", failure);
        }
    }

    /// <summary>Passes on all keys and values, now and after each change, until it is stopped or the client is disposed.</summary>
    /// <param name="changed">Gets the keys and values. They are valid only during the call.</param>
    /// <param name="reported">The failure that the application knows of. A failure that repeats is reported once.</param>
    /// <param name="stop">Ends the following.</param>
    public async Task FollowAsync(Action<IReadOnlyDictionary<string, string>> changed, Exception? reported, CancellationToken stop)
    {
        Dictionary<string, string> values = [];
        while (!stop.IsCancellationRequested && reported is not ClientDisposedException)
        {
            try
            {
                await foreach (WatchBatch batch in client.Watch.FollowAsync(KeyRange.Prefix(prefix), stop).ConfigureAwait(false))
                {
                    reported = null;
                    if (Apply(batch, values))
                        changed(values);
                }
            }
            catch (Exception) when (stop.IsCancellationRequested)
            {
                return;
            }
            catch (Exception failure)
            {
                if (failure.Message != reported?.Message)
                    reports.Report("do not follow their keys", failure);
                reported = failure;
            }

            await Task.Delay(s_pause, client.TimeProvider, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <returns>False if the batch has nothing about settings.</returns>
    private bool Apply(WatchBatch batch, Dictionary<string, string> values)
    {
        if (batch.IsSnapshot)
            values.Clear();
        bool matters = batch.IsSnapshot;
        foreach ((WatchEventKind kind, KeyValue item) in batch.Events.Select(static change => (change.Kind, change.Item)))
            matters |= kind == WatchEventKind.Delete ? values.Remove(item.KeyText) : Put(values, item.Key, item.Value, item.LeaseId);
        return matters;
    }

    /// <returns>False if the key is no setting, and was none before.</returns>
    private bool Put(Dictionary<string, string> values, ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value, long lease)
    {
        string name = Encoding.UTF8.GetString(key.Span);
        if (LockKey.Of(key, lease) is not null || ProtectionKey.Is(key.Span, value.Span))
            return values.Remove(name);
        values[name] = reader.TextOf(value);
        return true;
    }
}
