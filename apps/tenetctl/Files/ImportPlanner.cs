using Google.Protobuf;
using Tenet.Client;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Client.Past.Changes;
using Tenet.Client.Past.Plans;
using Tenet.CommandLine;
using Tenet.Ctl.Changes;
using Tenet.Ctl.Connection;
using Tenet.Foundation.Text;
using Tenet.KeyFiles;
using Tenet.Offline.Output;
using Tenet.Protocol.Etcdserverpb;
using KeyValue = Tenet.Protocol.Mvccpb.KeyValue;

namespace Tenet.Ctl.Files;

/// <summary>Compares the entries of a file with the cluster. It reads only their keys, so it needs no other permission and no old revision.</summary>
internal sealed class ImportPlanner(Session session, bool onlyNew, bool keepsLiveValues)
{
    /// <summary>A value of this size fits the limit of requests of any usable cluster.</summary>
    private const int SmallBytesMax = 16 << 10;

    private readonly KeyNote _equal = new("equal_keys", "Equal, and not written");
    private readonly KeyNote _left = new("left", "Left as they are (--only-new), although they differ from the file");
    private readonly KeyNote _locks = new("locks_kept", "Left as they are, because they belong to locks or elections");

    /// <summary>It is lowered when a member refuses so many reads in one transaction, or the answer is too large.</summary>
    private int _readsMax = 64;

    private KeyFileEntry _largest = new([], [], 0);

    /// <exception cref="KeyFileException">A value is too large for the cluster.</exception>
    /// <exception cref="CallException">The keys cannot be read.</exception>
    public async Task<ChangePlan> PlanAsync(List<KeyFileEntry> entries)
    {
        ChangePlan plan = new((await session.TryCallAsync(KvMethods.Txn, Reads(entries.Take(1)), session.Bounded)).Header) { KeepsLiveValues = keepsLiveValues };
        try
        {
            plan.Notes.AddRange(_locks, _left, _equal);
            using ProgressLine progress = new(session.Console);
            for (int done = 0; done < entries.Count;)
            {
                foreach (KeyValue? live in await ReadAsync(entries, done, plan.ClusterId))
                    Add(plan, entries[done++], live);
                progress.Show($"Comparing: {done:N0} of {PlanReports.Keys(entries.Count)}");
            }

            await CheckSizeAsync(_largest);
            return plan;
        }
        catch
        {
            plan.Dispose();
            throw;
        }
    }

    /// <exception cref="CommandException">The answer is from another cluster.</exception>
    public static void RequireCluster(ulong clusterId, ResponseHeader answer)
    {
        if (answer.ClusterId != clusterId)
            throw new CommandException(ExitCode.Error, $"the endpoints belong to two clusters, {HexId.Text(clusterId)} and {HexId.Text(answer.ClusterId)}. Name the members of one");
    }

    private static int SizeOf(KeyFileEntry entry) => (2 * entry.Key.Length) + entry.Value.Length;

    private static ByteString Wrap(byte[] bytes) => UnsafeByteOperations.UnsafeWrap(bytes);

    private static TxnRequest Reads(IEnumerable<KeyFileEntry> entries) => new() { Success = { entries.Select(static entry => new RequestOp { RequestRange = new() { Key = Wrap(entry.Key) } }) } };

    private void Add(ChangePlan plan, KeyFileEntry entry, KeyValue? live)
    {
        // No file has leases. A key that kept one would expire, and the key of a lock that lost it would hold the lock for ever.
        KeyValue wanted = new() { Key = Wrap(entry.Key), Value = Wrap(entry.Value) };
        bool isEqual = Change.AreEqual(live, wanted);
        if (!isEqual && live is not null && (onlyNew || LockKey.Is(live)))
        {
            (onlyNew ? _left : _locks).Add(wanted.Key);
            return;
        }

        if (isEqual)
            _equal.Add(wanted.Key);
        else if (SizeOf(entry) > SizeOf(_largest))
            _largest = entry;
        plan.Add(live, wanted);
    }

    /// <summary>Reads the keys of some entries from <paramref name="first"/> on. Null stands for a key that does not exist.</summary>
    private async Task<IEnumerable<KeyValue?>> ReadAsync(List<KeyFileEntry> entries, int first, ulong clusterId)
    {
        while (true)
        {
            int count = Math.Min(_readsMax, entries.Count - first);
            try
            {
                TxnResponse response = await session.TryCallAsync(KvMethods.Txn, Reads(entries.GetRange(first, count)), session.Bounded);
                RequireCluster(clusterId, response.Header);
                return response.Responses.Select(static one => one.ResponseRange.Kvs.FirstOrDefault());
            }
            catch (TooLargeException) when (count > 1)
            {
                _readsMax = count / 2;
            }
        }
    }

    /// <summary>
    /// No call tells a member's limit of requests, and only writes are measured. So this sends a transaction as large as the one that would write the
    /// entry, with a condition that never holds: no version is below 0. It has no put, which would count against the quota.
    /// </summary>
    private async Task CheckSizeAsync(KeyFileEntry entry)
    {
        if (SizeOf(entry) <= SmallBytesMax)
            return;
        ByteString key = Wrap(entry.Key);
        TxnRequest probe = new()
        {
            Compare =
            {
                new Compare { Key = key, Target = Compare.Types.CompareTarget.Version, Result = Compare.Types.CompareResult.Less, Version = 0 },
                new Compare { Key = key, Target = Compare.Types.CompareTarget.Value, Value = Wrap(new byte[Math.Max(0, entry.Value.Length - key.Length)]) },
            },
            Success = { new RequestOp { RequestDeleteRange = new() { Key = key } } },
        };
        try
        {
            await session.TryCallAsync(KvMethods.Txn, probe, session.Bounded);
        }
        catch (TooLargeException refusal)
        {
            throw new KeyFileException(entry.Line, $"The value of {KeyFileException.Quote(entry.Key)}, the largest of the file, has {entry.Value.Length:N0} bytes. "
                + $"Raise --max-request-bytes of the members and of this command, or remove the key ({CallErrors.Text(refusal)}).");
        }
        catch (CallException)
        {
            // A user who may only read gets the preview all the same. Any other failure shows at the first write.
        }
    }
}
