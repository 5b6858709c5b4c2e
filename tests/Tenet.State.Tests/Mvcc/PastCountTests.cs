using System.Text;
using Tenet.Foundation.Randomness;
using Tenet.State.Mvcc;
using Tenet.State.Mvcc.Index;

namespace Tenet.State.Tests.Mvcc;

/// <summary>Counts at older revisions, while an index of three levels splits and joins its nodes.</summary>
public sealed class PastCountTests
{
    private const int Keys = 16_000;

    private readonly KeyIndex _index = new();
    private readonly bool[] _exists = new bool[Keys];

    // The change of each revision, from revision 1 on.
    private readonly List<(int Key, int Change)> _changes = [];

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_count_is_the_sum_of_the_creations_and_deletions_before_it(ulong seed)
    {
        SeededRandom random = new(seed);
        for (int round = 0; round < 3; round++)
        {
            for (int i = 0; i < Keys; i++)
            {
                Write(round == 0 ? i : random.Next(Keys), deletes: false);
                if (i % 500 == 499)
                    Check(random, _changes.Count - random.Next(400));
            }

            foreach (int key in Enumerable.Range(0, Keys).Where(_ => random.Chance(0.95)))
                Write(key, deletes: true);
            int compacted = _changes.Count;
            for (int i = 0; i < 60; i++)
                Write(random.Next(Keys), deletes: random.Chance(0.5));
            bool anyKept = false;
            for (byte[]? next = []; next is not null; Check(random, random.Next(compacted, _changes.Count)))
                next = _index.Compact(next, compacted, limit: 500, ref anyKept);
        }
    }

    private static byte[] Name(int key) => Encoding.ASCII.GetBytes($"{key:d5}");

    private void Write(int key, bool deletes)
    {
        _changes.Add((key, (deletes ? 0 : 1) - (_exists[key] ? 1 : 0)));
        _exists[key] = !deletes;
        if (deletes)
            _index.Delete(Name(key), new Revision(_changes.Count, 0));
        else
            _index.Put(Name(key), new Revision(_changes.Count, 0));
    }

    private void Check(SeededRandom random, int at)
    {
        (int start, int end) = random.Chance(0.5) ? (0, Keys) : (random.Next(Keys / 2), random.Next(Keys));
        int limit = random.Next(1, 600);
        int count = 0;
        for (byte[]? next = Name(start); next is not null;)
        {
            CountedSlice slice = _index.Count(KeyRange.Of(next, end == Keys ? [0] : Name(end)), MvccStore.EndOf(at), limit);
            Assert.InRange(slice.Visited, 0, limit + 2 * IndexLeaf.Capacity);
            (count, next) = (count + slice.Count, slice.Next);
        }

        Assert.Equal(_changes.Take(at).Sum(change => change.Key >= start && change.Key < end ? change.Change : 0), count);
    }
}
