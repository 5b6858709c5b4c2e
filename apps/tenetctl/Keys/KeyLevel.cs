using Google.Protobuf;
using Tenet.Client;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Client.Past.Selecting;
using Tenet.CommandLine;
using Tenet.Ctl.Connection;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Wire;

namespace Tenet.Ctl.Keys;

/// <summary>Reads the keys and folders directly below a prefix. Each page begins behind the last folder, so the keys in a large one are never read.</summary>
internal static class KeyLevel
{
    /// <summary>A page may have so many keys for each name that the page before it gave. That bounds what is read in vain.</summary>
    private const int KeysForName = 16;

    private const int PageKeysMax = 5_000;

    /// <summary>Each page is of the present. So a compaction cannot fail a long list, and a key that changes meanwhile may be listed or not.</summary>
    /// <exception cref="CommandException">A read failed.</exception>
    public static async IAsyncEnumerable<(ByteString Name, bool IsFolder)> ReadAsync(Session session, ByteString prefix)
    {
        KeySpan range = KeySpan.Prefix(prefix);
        RangeRequest request = new() { Key = range.Key, RangeEnd = range.End, KeysOnly = true, Limit = KeysForName };

        // Without a prefix, a first slash is part of the name. The list would otherwise be that slash alone.
        int start = Math.Max(prefix.Length, 1);
        while (true)
        {
            RangeResponse page = await ReadPageAsync(session, request);
            int names = 0;
            foreach (ByteString key in page.Kvs.Select(static pair => pair.Key))
            {
                if (KeySpan.Order.Compare(key, request.Key) < 0)
                    continue;
                int slash = key.Span[start..].IndexOf((byte)'/');
                ByteString name = slash < 0 ? key : ByteString.CopyFrom(key.Span[..(start + slash + 1)]);
                request.Key = slash < 0 ? ByteString.CopyFrom([.. key.Span, 0]) : PrefixRange.EndOf(name);
                names++;
                yield return (name, slash >= 0);
            }

            if (!page.More)
                yield break;
            request.Limit = Math.Min(names * KeysForName, PageKeysMax);
        }
    }

    private static async Task<RangeResponse> ReadPageAsync(Session session, RangeRequest request)
    {
        try
        {
            return await session.TryCallAsync(KvMethods.Range, request, session.Bounded);
        }
        catch (CallException failure)
        {
            bool isTooWide = failure is AccessDeniedException { Code: Protocol.Errors.StatusCode.PermissionDenied };
            throw session.ToCommandException(failure, wrap: text => isTooWide ? $"{text}. Name a prefix below which this user may read all keys" : text);
        }
    }
}
