using System.Text;
using Tenet.Foundation.Files;
using Tenet.Foundation.Files.Simulation;
using Tenet.Foundation.Randomness;
using Tenet.State.Backends;
using Tenet.State.Mvcc;
using Tenet.State.Mvcc.Index;

namespace Tenet.State.Tests.Mvcc;

/// <summary>The index against a list of changes for each key.</summary>
public sealed class KeyIndexModelTests
{
    private static readonly string[] Pieces = ["\0", "\0\0\0\0\0\0\0\0", "a", "b", "/", "\u00ff", "/registry/pods/", new('x', 126), new('x', 300)];

    private readonly KeyIndex _index = new();
    private readonly SortedDictionary<string, List<Change>> _model = new(StringComparer.Ordinal);
    private SeededRandom _random = new(0);
    private long _main = 1;
    private long _compacted;

    [Theory]
    [InlineData(1, 40, 1)]
    [InlineData(2, 20, 150)]
    [InlineData(3, 6, 3000)]
    public void It_answers_as_the_model_does_in_memory_and_spilled(ulong seed, int rounds, int changes)
    {
        _random = new SeededRandom(seed);
        using ReaderWriterLockSlim indexLock = new();
        for (int round = 0; round < rounds; round++)
        {
            for (int i = 0; i < changes; i++)
                Write(RandomKey(), deletes: _random.Chance(0.3));
            using IFile file = new SimFileSystem().Open("/spill", FileOpenMode.CreateNew, FileAccess.ReadWrite);
            IndexSpill spill = new(_index, indexLock, file);
            if (round % 2 == 1)
                spill.MoveOut();
            long before = _main;
            DeleteRun(_random.Next(_model.Count + 1), _random.Next(changes));
            Check(before);
            Compact(_random.Chance(0.5) ? before : _main);
            Check(_main);
            spill.MoveBack();
            _main += 1L << 60 * round / rounds;
        }

        DeleteRun(0, _model.Count);
        Compact(_main + 1);
        Assert.Equal((0, 0, 0), (_index.KeyCount, _index.LiveCount, _index.KeyBytes));
        Assert.InRange(_index.Bytes, 0, 64);
    }

    [Fact]
    public void A_compaction_visits_only_changed_keys_once_one_is_kept()
    {
        for (int i = 0; i < 10_000; i++)
            Write($"k{i:d5}", deletes: false);
        for (int i = 1; i <= 20; i++)
            Write($"k{i * 487:d5}", deletes: i % 2 == 1);

        bool anyKept = false;
        List<StoredRevision> dropped = [];
        Assert.Null(_index.Compact([], _main, limit: 21, ref anyKept, dropped));
        Assert.Equal(30, dropped.Count);
    }

    [Fact]
    public void The_largest_numbers_are_stored_beside_the_smallest()
    {
        KeyVersion small = new(new Revision(2, 0), 0, 0);
        KeyVersion large = new(new Revision(long.MaxValue - 1, int.MaxValue), long.MaxValue - 2, long.MaxValue - 3);
        LeafPacker packer = new([]);
        packer.Add("a"u8, shared: 0, new KeyEntry(large, deleted: false, older: null));
        packer.Add("b"u8, shared: 0, new KeyEntry(small, deleted: false, older: null));
        _index.Load(packer.Finish().TakeAll());

        Assert.Equal(large, _index.Put("a"u8, new Revision(long.MaxValue, 0)));
        Assert.Equal(small, _index.Put("b"u8, new Revision(long.MaxValue, 1)));
        Assert.True(_index.TryGet("a"u8, long.MaxValue - 1, out KeyVersion older));
        Assert.Equal(large, older);
    }

    private static byte[] BytesOf(string key) => Encoding.Latin1.GetBytes(key);

    private static KeyVersion? StateAt(List<Change> changes, long at) =>
        changes.FindLast(change => change.Version.Modified.Main <= at) is { Deletes: false } put ? put.Version : null;

    private string RandomKey() => string.Concat(Enumerable.Range(0, _random.Next(1, 8)).Select(_ => Pieces[_random.Next(Pieces.Length)]));

    private void DeleteRun(int from, int count)
    {
        foreach (string key in _model.Keys.Skip(from).Take(count).ToList())
            Write(key, deletes: true);
    }

    private void Write(string key, bool deletes)
    {
        Revision revision = new(++_main, _random.Chance(0.01) ? _random.Next(int.MaxValue) : 0);
        List<Change> changes = _model.GetValueOrDefault(key) ?? [];
        KeyVersion? before = StateAt(changes, _main);
        if (deletes)
            Assert.Equal(before is not null, _index.Delete(BytesOf(key), revision));
        else
            Assert.Equal(before ?? default, _index.Put(BytesOf(key), revision));
        if (deletes && before is null)
            return;
        changes.Add(new Change(new KeyVersion(revision, before?.CreateRevision ?? _main, (before?.Version ?? 0) + 1), deletes));
        _model[key] = changes;
    }

    private void Compact(long at)
    {
        List<StoredRevision> expected = CompactModel(at);
        bool keeps = _model.Values.Any(changes => changes[0].Version.Modified.Main <= at);
        foreach (bool prunes in (bool[])[false, true])
        {
            List<StoredRevision> dropped = [];
            bool anyKept = false;
            int limit = _random.Next(1, 200);
            for (byte[]? next = []; next is not null;)
                next = prunes ? _index.Compact(next, at, limit, ref anyKept, dropped) : _index.ListDropped(next, at, limit, ref anyKept, dropped);
            Assert.Equal(expected, dropped);
            Assert.Equal(keeps, anyKept);
        }

        _compacted = at;
    }

    private List<StoredRevision> CompactModel(long at)
    {
        List<StoredRevision> dropped = [];
        foreach ((string key, List<Change> changes) in _model.ToList())
        {
            int last = changes.FindLastIndex(change => change.Version.Modified.Main <= at);
            if (last < 0)
                continue;
            int count = changes[last].Deletes && changes[last].Version.Modified.Main < at ? last + 1 : last;
            dropped.AddRange(changes[..count].Select(static change => new StoredRevision(change.Version.Modified, change.Deletes)));
            changes.RemoveRange(0, count);
            if (changes.Count == 0)
                _model.Remove(key);
        }

        return dropped;
    }

    private void Check(long near)
    {
        long at = Math.Max(_compacted, near - _random.Next(100));
        IndexCursor cursor = _index.Scan(KeyRange.All);
        foreach ((string key, List<Change> changes) in _model)
        {
            Assert.True(cursor.MoveNext());
            Assert.True(_random.Chance(0.3) || cursor.Key.SequenceEqual(BytesOf(key)));
            Assert.True(StateAt(changes, at) == (cursor.Entry.TryGetBefore(MvccStore.EndOf(at), out KeyVersion scanned) ? scanned : null));
            Assert.True(_random.Chance(0.8) || StateAt(changes, at) == (_index.TryGet(BytesOf(key), at, out KeyVersion found) ? found : null));
        }

        Assert.False(cursor.MoveNext());
        for (int i = 0; i < 4; i++)
            CheckRange(RandomKey(), RandomKey() + "\0");
    }

    private void CheckRange(string start, string end)
    {
        var range = KeyRange.Of(BytesOf(start), BytesOf(end));
        var within = _model.Where(pair => string.CompareOrdinal(pair.Key, start) >= 0 && string.CompareOrdinal(pair.Key, end) < 0).ToList();
        Assert.Equal(within.Count(static pair => !pair.Value[^1].Deletes), _index.CountLive(range));
        IndexCursor cursor = _index.Scan(range);
        foreach ((string key, _) in within)
            Assert.True(cursor.MoveNext() && cursor.Key.SequenceEqual(BytesOf(key)));
        Assert.False(cursor.MoveNext());
    }

    private sealed record Change(KeyVersion Version, bool Deletes);
}
