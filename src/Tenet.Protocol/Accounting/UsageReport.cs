using Google.Protobuf;
using Tenet.Foundation.Text;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Protocol.Accounting;

/// <summary>Joins the totals with what is open now, into the rows of a <see cref="TopResponse"/>.</summary>
internal sealed class UsageReport(TimeProvider clock)
{
    /// <summary>Open calls and watchers can bring any number of names. Further ones count as <see cref="TallyTable.Other"/>.</summary>
    private const int RowsMax = 4096;

    private readonly Dictionary<string, UsageRow> _callers = new(StringComparer.Ordinal);
    private readonly Dictionary<string, UsageRow> _methods = new(StringComparer.Ordinal);
    private readonly Dictionary<string, UsageRow> _prefixes = new(StringComparer.Ordinal);

    public static long Nanoseconds(TimeProvider source, long ticks) => (long)(ticks * (1e9 / source.TimestampFrequency));

    public void AddTotals(TallyTable callers, TallyTable methods, TallyTable prefixes)
    {
        Add(_callers, callers);
        Add(_methods, methods);
        Add(_prefixes, prefixes);
    }

    public void AddConnections(CallerAccount caller) => RowOf(_callers, caller.Name).Connections += caller.Connections;

    public void AddOpen(CallAccount call)
    {
        UsageRow caller = RowOf(_callers, call.Caller.Name);
        caller.MemoryBytes += call.Held;
        if (call.Method is not { } path)
            return;
        caller.OpenCalls++;
        UsageRow method = RowOf(_methods, path);
        AddOpen(method, call);
        if (call.Key is { } key)
            AddOpen(PrefixOf(key.Span), call);
        foreach ((byte[] watched, long lag) in call.Watches?.Watchers() ?? [])
        {
            AddWatcher(caller, lag);
            AddWatcher(method, lag);
            AddWatcher(PrefixOf(watched), lag);
        }
    }

    public TopResponse ToResponse() => new() { Callers = { _callers.Values }, Methods = { _methods.Values }, Prefixes = { _prefixes.Values } };

    private static void AddOpen(UsageRow row, CallAccount call)
    {
        row.OpenCalls++;
        row.MemoryBytes += call.Held;
    }

    private static void AddWatcher(UsageRow row, long lag)
    {
        row.Watchers++;
        row.WatchLag = Math.Max(row.WatchLag, lag);
    }

    private void Add(Dictionary<string, UsageRow> rows, TallyTable table)
    {
        foreach ((string name, Tally tally) in table.Rows)
        {
            UsageRow row = RowOf(rows, name);
            (row.Calls, row.FailedCalls, row.ShedCalls) = (tally.Calls, tally.Failed, tally.Shed);
            (row.ReceivedBytes, row.SentBytes, row.CpuNanos) = (tally.Received, tally.Sent, Nanoseconds(clock, tally.Work));
        }
    }

    private UsageRow PrefixOf(ReadOnlySpan<byte> key) => RowOf(_prefixes, ByteText.Decode(KeyPrefixes.Of(key)));

    private static UsageRow RowOf(Dictionary<string, UsageRow> rows, string name)
    {
        if (rows.Count >= RowsMax && !rows.ContainsKey(name))
            name = TallyTable.Other;
        if (!rows.TryGetValue(name, out UsageRow? row))
            rows[name] = row = new UsageRow { Name = UnsafeByteOperations.UnsafeWrap(ByteText.Encode(name)) };
        return row;
    }
}
