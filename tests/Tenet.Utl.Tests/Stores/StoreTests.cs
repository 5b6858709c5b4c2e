using Tenet.Archive;
using static Tenet.Utl.Tests.Stores.StoreCalling;

namespace Tenet.Utl.Tests.Stores;

/// <summary>What the archive needs of every store. Each kind of store has a subclass, and <see cref="RealStoreTests"/> runs the same against real servers.</summary>
public abstract class StoreTests : IDisposable
{
    private protected static StoreLimits Small { get; } = new() { FirstPause = TimeSpan.FromMilliseconds(1), PartBytes = 64 << 10, PageNames = 3 };

    private protected virtual int PartBytes => Small.PartBytes;

    /// <summary>An empty archive.</summary>
    private protected abstract IArchiveStore Store { get; }

    /// <summary>An archive whose directory, bucket or container does not exist.</summary>
    private protected abstract IArchiveStore Misplaced { get; }

    /// <summary>The ways in which this store's answer can be lost. Each takes the number of a step, and tells later whether a call has come that far.</summary>
    private protected abstract IEnumerable<Func<int, Func<bool>>> Losses { get; }

    /// <summary>False if a lost answer fails the call, which the member then repeats.</summary>
    private protected virtual bool RepeatsItself => true;

    [Fact]
    public void An_object_of_any_size_is_read_as_it_was_last_written()
    {
        foreach (int length in (int[])[3 * PartBytes + 1, 0, 1, PartBytes - 1, PartBytes, 2 * PartBytes, PartBytes + 1])
        {
            Write("c/base/a", Bytes(length, seed: length));
            Assert.Equal(Bytes(length, seed: length), Read("c/base/a"));
        }

        // Azure knows a block by its content.
        Write("c/base/zeros", new byte[3 * PartBytes]);
        Assert.Equal(new byte[3 * PartBytes], Read("c/base/zeros"));
    }

    [Fact]
    public void An_object_whose_content_fails_does_not_appear()
    {
        Write("c/base/old", Bytes(10));
        foreach ((string name, int length) in new[] { ("c/base/old", 1), ("c/base/old", 2 * PartBytes), ("c/base/new", 1), ("c/base/new", 2 * PartBytes) })
        {
            Assert.Throws<InvalidDataException>(() => Store.Write(
                name,
                target =>
                {
                    target.Write(Bytes(length, seed: 1));
                    throw new InvalidDataException();
                },
                default));
        }

        Assert.Equal(["c/base/old"], Store.List("", default));
        Assert.Equal(Bytes(10), Read("c/base/old"));
        Assert.Throws<FileNotFoundException>(() => Read("c/base/new"));
    }

    [Fact]
    public void A_listing_has_every_name_of_all_its_pages_in_order()
    {
        string[] names = ["c/base/1", .. Enumerable.Range(1, 12).Select(static number => $"c/log/{number}.r7"), "c/log/a b&<ü>+%20", "c/timeline", "c2/log/1", "reserved.0.c"];
        foreach (string name in names.Reverse())
            Write(name, [1]);
        foreach (string prefix in (string[])["", "c/", "c/t", "c/log/", "c/log/1", "c/log/a b&", "c/log/12.r7", "reserved.", "none/", "c/log/x"])
            Assert.Equal(names.Where(name => name.StartsWith(prefix, StringComparison.Ordinal)).Order(StringComparer.Ordinal), Store.List(prefix, default));
        Assert.Equal([1], Read("c/log/a b&<ü>+%20"));
    }

    [Fact]
    public void A_place_that_does_not_exist_is_not_taken_for_an_empty_archive() => Assert.Throws<IOException>(() => Misplaced.List("", default));

    [Fact]
    public void What_is_gone_can_be_deleted()
    {
        Write("c/log/a", [1]);
        foreach (string name in (string[])["c/log/a", "c/log/a", "c/log/never", "other/log/never"])
            Store.Delete(name, default);
        Assert.Empty(Store.List("", default));
    }

    [Fact]
    public void A_write_is_whole_whichever_answer_is_lost()
    {
        foreach (byte[] content in (byte[][])[Bytes(100), Bytes(PartBytes + 100)])
        {
            WithEachLoss(
                prepare: () => Store.Delete("c/base/a", default),
                call: () => Write("c/base/a", content),
                check: () => Assert.Equal(content, Read(Assert.Single(Store.List("", default)))));
        }
    }

    [Fact]
    public void A_deletion_succeeds_whichever_answer_is_lost() =>
        WithEachLoss(prepare: () => Write("c/log/a", [1]), call: () => Store.Delete("c/log/a", default), check: () => Assert.Empty(Store.List("", default)));

    [Fact]
    public void A_reader_misses_nothing_whichever_answer_is_lost()
    {
        string[] names = [.. Enumerable.Range(1, 7).Select(static number => $"c/log/{number}")];
        Array.ForEach(names, name => Write(name, Bytes(100)));
        WithEachLoss(prepare: static () => { }, call: () => Assert.Equal(names, Store.List("c/log/", default)), check: static () => { });
        WithEachLoss(prepare: static () => { }, call: () => Assert.Equal(Bytes(100), Read(names[0])), check: static () => { });
    }

    [Fact]
    public void A_forbidden_deletion_is_reported_and_hinders_no_write()
    {
        Write("c/log/kept", [1]);
        ForbidDeletions();
        Assert.Contains("c/log/kept", Assert.ThrowsAny<IOException>(() => Store.Delete("c/log/kept", default)).Message);
        Write("c/log/next", Bytes(PartBytes + 1));
        Assert.Equal(["c/log/kept", "c/log/next"], Store.List("", default));
        Assert.Equal([1], Read("c/log/kept"));
    }

    public void Dispose()
    {
        Close();
        GC.SuppressFinalize(this);
    }

    private protected abstract void ForbidDeletions();

    private protected abstract void Close();

    private void Write(string name, byte[] content) => Store.Write(name, target => target.Write(content), default);

    private byte[] Read(string name) => Rest(Store.Read(name, default));

    /// <summary>Loses the answer to the first step of a call, then to the second, and so on.</summary>
    private void WithEachLoss(Action prepare, Action call, Action check)
    {
        foreach (Func<int, Func<bool>> lose in Losses)
        {
            for (int step = 1; ; step++)
            {
                prepare();
                Func<bool> wasLost = lose(step);
                Exception? failure = Record.Exception(call);
                bool hasReached = wasLost();
                if (failure is IOException && hasReached && !RepeatsItself)
                    call();
                else
                    Assert.Null(failure);
                check();
                Assert.True(hasReached || step > 1, "no answer was lost");
                if (!hasReached)
                    break;
            }
        }
    }
}
