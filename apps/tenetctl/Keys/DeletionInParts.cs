using System.Diagnostics;
using Google.Protobuf;
using Tenet.Client;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Client.Past;
using Tenet.Client.Past.Reading;
using Tenet.Client.Past.Selecting;
using Tenet.CommandLine;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Times;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Ctl.Keys;

/// <summary><c>del --in-parts</c>: deletes a range in key order, in as many revisions as the member needs.</summary>
internal sealed class DeletionInParts(Session session, BulkCalls calls, KeySpan range)
{
    /// <summary>All other writes wait while a part is applied.</summary>
    private const int PartKeysMax = 10_000;

    /// <summary>A full member holds a page of keys, and the records of two parts until their commits. No part is larger than its page.</summary>
    private const int PageBytes = 1 << 20;

    private readonly DeleteRangeResponse _total = new();
    private int _partKeys = PartKeysMax;
    private bool _hasCompacted;

    /// <returns>The sum of all parts, with the header of the last.</returns>
    /// <exception cref="CommandException">A call failed.</exception>
    public async Task<DeleteRangeResponse> RunAsync()
    {
        _total.Header = (await session.CallAsync(KvMethods.Range, new() { Key = range.Key, CountOnly = true })).Header;
        session.WritesWarnings = false;
        try
        {
            await calls.WhileReachableAsync(DeleteAllAsync(_total.Header.Revision));
            return _total;
        }
        catch (UndoException refusal)
        {
            throw refusal.ToCommandException();
        }
        catch (CallException failure)
        {
            throw session.ToCommandException(failure, ExitCode.Error, Stopped);
        }
    }

    private async Task DeleteAllAsync(long startRevision)
    {
        KeyPages pages = new(new(session.Calls, calls.Options, session.Cancellation), range) { PageBytes = PageBytes };
        RangeRequest request = new() { KeysOnly = true };
        await foreach (RangeResponse page in pages.ReadPagesAsync(request))
        {
            ByteString[] keys = [.. page.Kvs.Select(static pair => pair.Key)];
            bool hasOldKeys = page.Kvs.Any(pair => pair.CreateRevision <= startRevision);
            // A compaction keeps the tombstones of its own revision, so the last revision gets only one.
            int last = page.More && hasOldKeys ? keys.Length : Math.Max(0, keys.Length - 1);
            await DeleteAsync(keys.AsMemory(..last));
            await DeleteAsync(keys.AsMemory(last..));
            // The filter ends a race with a writer. It is not always on, because etcd reads the whole range for it.
            request.MaxCreateRevision = hasOldKeys ? 0 : startRevision;
        }

        // The last parts alone can keep the member nearly full, and the deletion cannot be undone anyway.
        if (_hasCompacted)
            await CompactAsync("The last parts took space too.");
    }

    private async Task DeleteAsync(ReadOnlyMemory<ByteString> keys)
    {
        while (!keys.IsEmpty)
            keys = keys[await DeletePartAsync(keys)..];
    }

    /// <returns>How many of the first keys are gone.</returns>
    private async Task<int> DeletePartAsync(ReadOnlyMemory<ByteString> keys)
    {
        long startedAt = Stopwatch.GetTimestamp();
        while (true)
        {
            int count = Math.Min(_partKeys, keys.Length);
            KeySpan part = KeySpan.Single(keys.Span[0]).Through(KeySpan.Single(keys.Span[count - 1]));
            try
            {
                DeleteRangeResponse response = await calls.CallAsync(KvMethods.DeleteRange, new() { Key = part.Key, RangeEnd = part.End });
                _total.Header = response.Header;
                _total.Deleted += response.Deleted;
                _partKeys = Math.Min(PartKeysMax, _partKeys + (_partKeys / 4) + 1);
                return count;
            }
            catch (TooLargeException) when (count > 1)
            {
                _partKeys = count / 2;
            }
            catch (CallException refusal) when (refusal.Message == LimitErrors.CompactFirst.Message && calls.HasTime(startedAt))
            {
                _partKeys = Math.Max(1, count / 2);
                await CompactAsync("The member had no space to record the deletion.");
            }
        }
    }

    private async Task CompactAsync(string reason)
    {
        long revision = (await calls.CallAsync(KvMethods.Range, new() { Key = range.Key, CountOnly = true })).Header.Revision;
        try
        {
            await calls.CallAsync(KvMethods.Compact, new() { Revision = revision, Physical = true });
            _hasCompacted = true;
            session.Console.Error.Line($"{reason} Compacted the history at revision {revision}.");
            session.Console.Error.Flush();
        }
        catch (RevisionCompactedException)
        {
            // Another client's compaction may still be running.
            await calls.PauseAsync();
        }
        catch (AccessDeniedException refusal)
        {
            const string Advice = "the member has no space to record the deletion, and this user may not compact the history. Run 'tenetctl compaction --physical now' as root";
            throw new CommandException(ExitCode.Error, Stopped(Advice), refusal);
        }
    }

    private string Stopped(string reason) => _total.Deleted == 0 ? reason : $"{reason}. At least {_total.Deleted} keys were deleted; repeat the command for the rest";
}
