using Tenet.Foundation.Randomness;
using Tenet.Protocol.Accounting;
using Tenet.Protocol.Etcdserverpb;
using Tenet.State.Mvcc;
using Tenet.State.Mvcc.Index;
using static Tenet.State.Tests.Mvcc.StoreFixture;

namespace Tenet.State.Tests.Mvcc;

/// <summary>The keys that a range visits depend on what it asks for, and not on its width.</summary>
public sealed class RangeWorkTests : IDisposable
{
    private const int Keys = 20_000;

    private readonly StoreFixture _store = new();
    private readonly SeededRandom _random = new(1);
    private readonly RangeRequest _request = new() { Key = Bytes("k"), RangeEnd = Bytes("l"), Revision = Keys + 1 };

    public RangeWorkTests() => PutAll();

    public void Dispose() => _store.Dispose();

    [Fact]
    public void A_count_pays_nothing_for_updates_and_about_a_leaf_for_each_creation_or_deletion()
    {
        _request.CountOnly = true;
        PutAll();
        Assert.Equal(Keys, Read(visitedMax: 0).Count);
        CreateAndDelete(10);
        Assert.Equal(Keys, Read(visitedMax: 20 * 2 * IndexLeaf.Capacity).Count);
    }

    [Fact]
    public void A_later_page_pays_for_itself_and_the_page_before_however_much_has_changed()
    {
        _request.Limit = 500;
        CreateAndDelete(1_000);
        for (int left = Keys; left > 0; left -= 500)
        {
            RangeResponse page = Read(visitedMax: left == Keys ? 2 * Keys : 1_500);
            Assert.Equal((left, left > 500), (page.Count, page.More));
            _request.Key = Bytes(page.Kvs[^1].Key.ToStringUtf8() + "\0");
            CreateAndDelete(20);
        }
    }

    [Theory]
    [InlineData(0, "kz")]
    [InlineData(Keys + 1, "k19999")]
    public void The_last_key_takes_the_last_leaves(long revision, string expected)
    {
        _store.Put("kz", "v");
        (_request.Revision, _request.Limit, _request.SortOrder) = (revision, 1, RangeRequest.Types.SortOrder.Descend);
        Assert.Equal(expected, Assert.Single(Read(visitedMax: 2 * IndexLeaf.Capacity).Kvs).Key.ToStringUtf8());
    }

    [Fact]
    public void A_descending_range_passes_deleted_keys_in_slices_and_ends_at_the_smallest_key()
    {
        _store.Delete("k00001", "l");
        _store.Put("\0", "v");
        _store.Store.Limits = new ReadLimits { StepBytes = 1 };
        (_request.Key, _request.Revision, _request.SortOrder) = (Bytes("\0"), 0, RangeRequest.Types.SortOrder.Descend);
        Assert.Equal(["k00000", "\0"], Read(visitedMax: 2 * Keys).Kvs.Select(static found => found.Key.ToStringUtf8()));
    }

    private void PutAll()
    {
        for (int i = 0; i < Keys; i++)
            _store.Put($"k{i:d5}", "v");
    }

    private void CreateAndDelete(int count)
    {
        for (int i = 0; i < count; i++)
        {
            _store.Put($"k{_random.Next(Keys):d5}+", "v");
            _store.Delete($"k{_random.Next(Keys):d5}");
        }
    }

    /// <param name="visitedMax">The keys that it may visit after the one slice with which each range begins to count.</param>
    private RangeResponse Read(int visitedMax)
    {
        using PendingAnswer answer = _store.Kv.Ranges.Open(_request).Response!;
        List<ReadStep> steps = [.. answer.Keep()];
        Assert.All(steps, static step => Assert.InRange(step.Keys, 0, MvccStore.SliceKeys + 2 * IndexLeaf.Capacity));
        Assert.InRange(steps.Sum(static step => step.Keys), 0, visitedMax);
        answer.Fill();
        return (RangeResponse)answer.Response;
    }
}
