using Google.Protobuf;
using Tenet.Client.Past.Changes;
using Tenet.Protocol.Mvccpb;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Client.Past.Reading;

/// <summary>
/// The newest revisions of a list, newest first. They arrive in steps. Each step is older than the one before, and has its oldest change first.
/// Memory has only a place for each revision. Its keys are in a <see cref="Spool"/>, followed by its summary.
/// </summary>
/// <param name="countMax">The oldest revisions are dropped beyond this number.</param>
/// <param name="mayUseFile">As for a <see cref="Spool"/>.</param>
internal sealed class RevisionSpool(int countMax, bool mayUseFile) : IDisposable
{
    private const int Kinds = 3;
    private const int WasteBytesMin = 1 << 20;

    private readonly List<Place> _settled = [];
    private Queue<Place> _step = new();
    private Spool _records = new(mayUseFile);
    private Summary? _open;
    private long _dropped;
    private long _tidyLength;

    /// <summary>The number of revisions from the steps that have ended.</summary>
    public int Count => _settled.Count;

    public ListedRevision this[int index] => Listed(Summary.Read(_records, _settled[index].SummaryAt));

    /// <summary>Counts a change, and keeps its key unless its revision has so many.</summary>
    public void Add(Stamp stamp, Event change, long keysMax)
    {
        if (_open?.Stamp.Revision != stamp.Revision)
            Close();
        _open ??= new Summary(stamp, new long[Kinds], _records.Length);
        ChangeKind kind = change switch
        {
            { Type: Event.Types.EventType.Delete } => ChangeKind.Delete,
            { Kv.Version: 1 } => ChangeKind.Create,
            _ => ChangeKind.Change,
        };
        _open.Counts[(int)kind]++;
        if (_open.KeyCount >= keysMax)
            return;
        _records.Add([(byte)kind, .. change.Kv.Key.Span]);
        _open.KeyCount++;
    }

    /// <summary>Ends a step, and keeps its revisions after this one.</summary>
    /// <returns>The newest revision that was dropped for the limit; 0 if none was.</returns>
    public long EndStep(long after)
    {
        Close();
        _records.Flush();
        _settled.AddRange(_step.Reverse().TakeWhile(place => place.Revision > after));
        _step = new();
        return _dropped;
    }

    /// <summary>Drops all but the newest so many.</summary>
    public void Keep(int count) => _settled.RemoveRange(count, _settled.Count - count);

    public void Dispose() => _records.Dispose();

    private void Close()
    {
        if (Interlocked.Exchange(ref _open, null) is not { } summary)
            return;
        _step.Enqueue(new(summary.Stamp.Revision, summary.AddTo(_records)));
        if (_settled.Count + _step.Count <= countMax)
            return;
        _dropped = _step.Dequeue().Revision;
        if (_records.Length > (2 * _tidyLength) + WasteBytesMin)
            Tidy();
    }

    /// <summary>Leaves the dropped revisions behind, so that a short list stays small however many changes pass through it.</summary>
    private void Tidy()
    {
        _records.Flush();
        using Spool old = Interlocked.Exchange(ref _records, new Spool(mayUseFile));
        for (int i = 0; i < _settled.Count; i++)
            _settled[i] = Copy(old, _settled[i]);
        _step = new(_step.Select(place => Copy(old, place)));
        _tidyLength = _records.Length;
    }

    private Place Copy(Spool from, Place place)
    {
        Summary summary = Summary.Read(from, place.SummaryAt);
        Summary moved = summary with { KeysAt = _records.Length };
        foreach (byte[] key in summary.KeysIn(from))
            _records.Add(key);
        return place with { SummaryAt = moved.AddTo(_records) };
    }

    private ListedRevision Listed(Summary summary) =>
        new(summary.Stamp, summary.Counts, summary.KeysIn(_records).Select(static record => ((ChangeKind)record[0], UnsafeByteOperations.UnsafeWrap(record.AsMemory(1)))));

    private readonly record struct Place(long Revision, long SummaryAt);

    private sealed record Summary(Stamp Stamp, long[] Counts, long KeysAt)
    {
        public long KeyCount { get; set; }

        public static Summary Read(Spool records, long position)
        {
            using BinaryReader fields = new(new MemoryStream(records.Read(ref position)));
            (long revision, long ticks) = (fields.Read7BitEncodedInt64(), fields.Read7BitEncodedInt64());
            Stamp stamp = new(revision, ticks == 0 ? null : new DateTimeOffset(ticks, TimeSpan.Zero), (Author.Types.Kind)fields.Read7BitEncodedInt(), fields.ReadString());
            long[] counts = [fields.Read7BitEncodedInt64(), fields.Read7BitEncodedInt64(), fields.Read7BitEncodedInt64()];
            return new(stamp, counts, fields.Read7BitEncodedInt64()) { KeyCount = fields.Read7BitEncodedInt64() };
        }

        public long AddTo(Spool records)
        {
            using MemoryStream record = new();
            using BinaryWriter fields = new(record);
            fields.Write7BitEncodedInt64(Stamp.Revision);
            fields.Write7BitEncodedInt64(Stamp.Time?.UtcTicks ?? 0);
            fields.Write7BitEncodedInt((int)Stamp.AuthorKind);
            fields.Write(Stamp.AuthorName);
            foreach (long number in (long[])[.. Counts, KeysAt, KeyCount])
                fields.Write7BitEncodedInt64(number);
            return records.Add(record.ToArray());
        }

        public IEnumerable<byte[]> KeysIn(Spool records)
        {
            for ((long i, long position) = (0, KeysAt); i < KeyCount; i++)
                yield return records.Read(ref position);
        }
    }
}
