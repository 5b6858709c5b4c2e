using Google.Protobuf;
using Tenet.Client.Calls.Methods;
using Tenet.CommandLine;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Keys;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Ctl.Checks;

/// <summary>Common steps before and after the load of a check.</summary>
internal static class CheckUpkeep
{
    private static readonly TimeSpan LongTimeout = TimeSpan.FromSeconds(30);

    /// <exception cref="CommandException">There are keys with the prefix, which would be deleted at the end.</exception>
    public static async Task RequireEmptyAsync(Session session, string prefix, string quote)
    {
        (ByteString key, ByteString end) = KeyRanges.Of([prefix], prefix: true, fromKey: false);
        RangeResponse found = await session.CallAsync(KvMethods.Range, new() { Key = key, RangeEnd = end, Limit = 1 });
        if (found.Kvs.Count > 0)
            throw new CommandException(ExitCode.InvalidInput, $"prefix {GoQuote.Text(prefix)} has keys. Delete with {quote}{CommandTree.Name} del --prefix {prefix}{quote} first");
    }

    /// <summary>Deletes the keys of the check and returns the revision.</summary>
    public static async Task<long> DeleteAsync(Session session, string prefix)
    {
        (ByteString key, ByteString end) = KeyRanges.Of([prefix], prefix: true, fromKey: false);
        return (await session.TryCallAsync(KvMethods.DeleteRange, new() { Key = key, RangeEnd = end }, session.Slow(LongTimeout))).Header.Revision;
    }

    public static async Task CompactAsync(Session session, long revision)
    {
        session.Console.Out.Line($"Compacting with revision {revision}");
        await session.CallAsync(KvMethods.Compact, new() { Revision = revision, Physical = true }, session.Slow(LongTimeout));
        session.Console.Out.Line($"Compacted with revision {revision}");
    }

    public static async Task DefragmentAsync(Session session, Invocation invocation)
    {
        foreach (string endpoint in session.Endpoints)
        {
            session.Console.Out.Line($"Defragmenting {GoQuote.Text(endpoint)}");
            await using Session alone = session.At(endpoint, invocation);
            await alone.CallAsync(MaintenanceMethods.Defragment, new(), session.Slow(LongTimeout));
            session.Console.Out.Line($"Defragmented {GoQuote.Text(endpoint)}");
        }
    }
}
