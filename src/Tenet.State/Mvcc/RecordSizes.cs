using Tenet.Foundation;
using Tenet.State.Backends;

namespace Tenet.State.Mvcc;

/// <summary>
/// Gets the sizes of many records. They are added and taken in any order, the same for both, but read in the order of the file. Reading a record
/// verifies its whole page, so this is several times faster for keys that were not written in order.
/// </summary>
/// <remarks>Records are sorted in short runs, which are merged while reading, so no step is long.</remarks>
internal sealed class RecordSizes
{
    /// <summary>The memory for one record.</summary>
    public const int RecordBytes = 18;

    private const int RunRecords = 4_096;
    private const int StepBytes = 256 * 1024;

    private readonly List<Run> _runs = [];
    private int _taken;

    /// <summary>The records that were added since <see cref="Clear"/>.</summary>
    public int Count { get; private set; }

    public bool AreAllTaken => _taken == Count;

    public void Clear() => (Count, _taken) = (0, 0);

    public void Add(Revision revision)
    {
        if (Count == _runs.Count * RunRecords)
            _runs.Add(new Run());
        At(Count++) = new Record { Main = revision.Main, Sub = (int)revision.Sub };
    }

    /// <summary>Reads the sizes of all records.</summary>
    /// <exception cref="ViewRevokedException">The view is revoked.</exception>
    public IEnumerable<ReadStep> Read(MvccStore store, PinnedView view)
    {
        PriorityQueue<Run, long> heads = new();
        long[] places = new long[Math.Min(Count, RunRecords)];
        for (int first = 0; first < Count; first += RunRecords)
        {
            Run run = _runs[first / RunRecords];
            run.Sort(Math.Min(RunRecords, Count - first), places);
            heads.Enqueue(run, run.Head.Place);
            yield return new ReadStep(0);
        }

        while (heads.Count > 0)
            yield return ReadSome(store, view, heads);
    }

    /// <summary>Gets the size of the next record.</summary>
    public int Take(Revision revision)
    {
        Record record = At(_taken++);
        Invariant.That(record.Revision == revision, $"a pinned history has {revision} in the place of {record.Revision}");
        return record.Size;
    }

    private static ReadStep ReadSome(MvccStore store, PinnedView view, PriorityQueue<Run, long> heads)
    {
        using BackendRead read = store.OpenRead(view);
        (long bytes, int size) = (0, 0);
        for (int records = 0; records < MvccStore.SliceKeys && bytes < StepBytes && heads.TryPeek(out Run? run, out _); records++)
        {
            // Passing over a page of small records costs less than a search.
            int triesMax = Math.Clamp(store.PageSize / (size + 1), 1, 16);
            run.Head.Size = size = store.LoadNextRecord(read, run.Head.Revision, triesMax).Length;
            bytes += size;
            _ = run.MoveNext() ? heads.DequeueEnqueue(run, run.Head.Place) : heads.Dequeue();
        }

        return new ReadStep(0, bytes);
    }

    private ref Record At(int index) => ref _runs[index / RunRecords].Records[index % RunRecords];

    private struct Record
    {
        private const int SubBits = 20;

        public long Main;
        public int Sub;
        public int Size;

        public readonly Revision Revision => new(Main, Sub);

        /// <summary>The order in the file. For extreme revisions it is wrong, which costs only time.</summary>
        public readonly long Place => (Main << SubBits) + Sub;
    }

    private sealed class Run
    {
        private readonly ushort[] _order = new ushort[RunRecords];
        private int _count;
        private int _head;

        public Record[] Records { get; } = new Record[RunRecords];

        /// <summary>The first record in the file that is not read yet.</summary>
        public ref Record Head => ref Records[_order[_head]];

        public void Sort(int count, long[] places)
        {
            (_count, _head) = (count, 0);
            for (int i = 0; i < count; i++)
                (places[i], _order[i]) = (Records[i].Place, (ushort)i);
            Array.Sort(places, _order, 0, count);
        }

        public bool MoveNext() => ++_head < _count;
    }
}
