using Tenet.Foundation;
using Tenet.Foundation.Files;
using Tenet.Foundation.Files.Simulation;
using Tenet.State.Mvcc;
using Tenet.State.Mvcc.Index;

namespace Tenet.State.Tests.Apply;

/// <summary>A follower whose index is in a file while it builds that of a snapshot.</summary>
public sealed class SpilledInstallTests : IDisposable
{
    private const int Keys = 200;

    private readonly StateFixture _leader = InstallTests.Begin();
    private readonly StateFixture _follower = InstallTests.Begin();
    private readonly SimFileSystem _disk = new();
    private bool _isClosed;

    public SpilledInstallTests()
    {
        for (int i = 0; i < Keys; i++)
        {
            _leader.Put($"k{i}", "old");
            _follower.Put($"k{i}", "old");
        }

        _leader.Put("k7", "new");
    }

    [Fact]
    public void Reads_go_on_and_the_file_is_closed_after_the_last_that_needs_it()
    {
        using PinnedView pinned = _follower.Store.Pin(0);
        using (ReadView own = _follower.Store.OpenView())
        {
            using (Spill())
            {
                AssertOld();
                _follower.Install(_leader.Image(), _leader);
            }

            Assert.True(own.Index.TryGet("k7"u8, own.CurrentRevision, out _));
            Assert.False(_isClosed);
        }

        Assert.True(_isClosed);
        Assert.Equal("new", _follower.Get("k7"));
        Assert.True(_follower.Store.TryFind(pinned, "k7"u8, MvccStore.EndOf(pinned.Revision), out KeyVersion version));
        Assert.Equal(1, version.Version);
    }

    [Fact]
    public void The_index_comes_back_after_a_damaged_snapshot()
    {
        byte[] image = _leader.Image();
        image.AsSpan(8192).Fill(0xee);

        using (Spill())
            Assert.Throws<CorruptionException>(() => _follower.Install(image, _leader));

        Assert.True(_isClosed);
        AssertOld();
    }

    [Fact]
    public void A_full_disk_leaves_the_index_in_memory()
    {
        _disk.CapacityBytes = 100;

        Assert.ThrowsAny<IOException>(Spill);

        Assert.True(_isClosed);
        Assert.False(_follower.Store.IsIndexSpilled);
        AssertOld();
    }

    [Fact]
    public void A_damaged_file_fails_the_read_but_not_the_install()
    {
        using (Spill())
        {
            _disk.FlipBit("/spill", 7, 0);
            Assert.Throws<IOException>(() => _follower.Get("k0"));
            _follower.Install(_leader.Image(), _leader);
        }

        Assert.Equal("old", _follower.Get("k0"));
    }

    public void Dispose()
    {
        _leader.Dispose();
        _follower.Dispose();
    }

    private IDisposable Spill() => _follower.Store.SpillIndex(_disk.Open("/spill", FileOpenMode.CreateNew, FileAccess.ReadWrite), file =>
    {
        file.Dispose();
        _isClosed = true;
    });

    private void AssertOld() => Assert.All(Enumerable.Range(0, Keys), i => Assert.Equal("old", _follower.Get($"k{i}")));
}
