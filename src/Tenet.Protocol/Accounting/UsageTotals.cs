using Tenet.Foundation.Checksums;
using Tenet.Foundation.Text;

namespace Tenet.Protocol.Accounting;

/// <summary>
/// The totals of callers, methods and key prefixes. A call is booked in a small cache of its processor, where calls of one kind share a cell. So
/// booking costs one lock that nobody else wants, and the tables are touched only when a cell changes its kind or somebody reads.
/// </summary>
internal sealed class UsageTotals
{
    private const int CellCount = 128;

    private readonly Stripe?[] _stripes = new Stripe?[Math.Min(Environment.ProcessorCount, 64)];

    // Taken after the lock of a stripe.
    private readonly Lock _lock = new();
    private readonly TallyTable _callers = new();
    private readonly TallyTable _methods = new();
    private readonly TallyTable _prefixes = new();

    public void Book(CallAccount call, in Tally tally)
    {
        (CallerAccount caller, string method) = (call.Caller, call.Method!);
        ReadOnlySpan<byte> prefix = call.Key is { } key ? KeyPrefixes.Of(key.Span) : [];
        uint hash = Crc32C.Update((uint)(caller.GetHashCode() + method.Length * 31 + method[^1]), prefix) ^ (uint)method.Length;
        Stripe stripe = StripeOfProcessor();
        lock (stripe.Lock)
        {
            ref Cell cell = ref stripe.Cells[hash % CellCount];
            if (cell.Caller != caller || cell.Method != method || !prefix.SequenceEqual(cell.Prefix))
            {
                Drain(ref cell);
                (cell.Caller, cell.Method, cell.Prefix) = (caller, method, prefix.ToArray());
            }

            cell.Tally.Add(tally);
        }
    }

    /// <summary>Passes all totals to a report.</summary>
    public void AddTo(UsageReport report)
    {
        foreach (Stripe stripe in _stripes.OfType<Stripe>())
        {
            lock (stripe.Lock)
            {
                foreach (ref Cell cell in stripe.Cells.AsSpan())
                    Drain(ref cell);
            }
        }

        lock (_lock)
            report.AddTotals(_callers, _methods, _prefixes);
    }

    private Stripe StripeOfProcessor()
    {
        ref Stripe? stripe = ref _stripes[(uint)Thread.GetCurrentProcessorId() % _stripes.Length];
        return stripe ?? Interlocked.CompareExchange(ref stripe, new Stripe(), null) ?? stripe;
    }

    private void Drain(ref Cell cell)
    {
        if (cell.Caller is null)
            return;
        lock (_lock)
        {
            _callers.Add(cell.Caller.Name, cell.Tally);
            _methods.Add(cell.Method, cell.Tally);
            if (cell.Prefix.Length > 0)
                _prefixes.Add(ByteText.Decode(cell.Prefix), cell.Tally);
        }

        cell = default;
    }

    private struct Cell
    {
        public CallerAccount? Caller;
        public string Method;
        public byte[] Prefix;
        public Tally Tally;
    }

    private sealed class Stripe
    {
        public Lock Lock { get; } = new();

        public Cell[] Cells { get; } = new Cell[CellCount];
    }
}
