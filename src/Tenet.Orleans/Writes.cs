using Tenet.Client;
using Tenet.Client.Calls;
using Tenet.Protocol.Errors;

namespace Tenet.Orleans;

/// <summary>Writes that several tables need.</summary>
internal static class Writes
{
    /// <summary>Below the 128 operations that etcd accepts in a transaction.</summary>
    private const int OperationsMax = 100;

    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// Repeats a write while members restart. The client gives up if it cannot learn the outcome, as at etcd; for these writes a repetition is harmless.
    /// </summary>
    public static async Task<T> RepeatedAsync<T>(this TenetClient client, Func<Task<T>> write)
    {
        long since = client.TimeProvider.GetTimestamp();
        bool mayBeApplied = false;
        while (true)
        {
            try
            {
                return await write().ConfigureAwait(false);
            }
            catch (CallException failure) when ((failure.Code == StatusCode.Unavailable || failure is OutcomeUnknownException) && client.TimeProvider.GetElapsedTime(since) < s_limit)
            {
                mayBeApplied |= failure is OutcomeUnknownException;
                await Task.Delay(s_pause, client.TimeProvider).ConfigureAwait(false);
            }
            catch (CallException failure) when (mayBeApplied)
            {
                // The last failure alone would say that nothing was written.
                throw new OutcomeUnknownException(failure.Code, failure.Message, failure);
            }
        }
    }

    /// <summary>Deletes each of these keys unless it has changed since it was read.</summary>
    public static async Task DeleteUnchangedAsync(this TenetClient client, IEnumerable<KeyValue> items)
    {
        Kv kv = client.Kv;
        foreach (KeyValue[] some in items.Chunk(OperationsMax))
        {
            await client.RepeatedAsync(() => kv.Txn()
                .Then([.. some.Select(item => Operation.Nested(kv.Txn().If(Condition.Unchanged(item)).Then(Operation.Delete(item.KeyText))))])
                .CommitAsync()).ConfigureAwait(false);
        }
    }
}
