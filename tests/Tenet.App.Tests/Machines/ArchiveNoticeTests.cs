using Tenet.App.Machines;
using Tenet.Archive;
using Tenet.Foundation.Files;
using Tenet.Protocol.Tenetpb;

namespace Tenet.App.Tests.Machines;

public sealed class ArchiveNoticeTests : IDisposable
{
    private const string Name = "successor.0.ab";

    private static readonly RecordedSuccession Restore = new() { ClusterId = 0xab, TimeMillis = 2000, ContinuesArchive = true };

    private readonly TemporaryDirectory _scratch = new();

    public ArchiveNoticeTests()
    {
        Directory.CreateDirectory(_scratch["archive"]);
        UseKey(0);
    }

    public void Dispose() => _scratch.Dispose();

    [Theory]
    [InlineData(true, true, true)]
    [InlineData(true, false, false)]
    [InlineData(false, true, false)]
    public async Task Only_a_cluster_that_serves_and_continues_the_archive_tells_its_predecessor(bool continues, bool hasLeader, bool tells)
    {
        RecordedSuccession made = new(Restore) { ContinuesArchive = continues };
        await LookAsync(hasLeader, made);
        Assert.Equal(tells ? [made] : [], await LookAsync(hasLeader: true));
        Assert.Empty(await LookAsync(hasLeader, made));
    }

    [Fact]
    public async Task A_stored_notice_counts_only_whole_under_its_name_and_with_its_key()
    {
        byte[] stored = File.ReadAllBytes(Path.Combine(SourceTree.Root, "tests/Tenet.App.Tests/Machines/Version1", Name));
        File.WriteAllBytes(_scratch[$"archive/{Name}"], stored);
        File.WriteAllBytes(_scratch["archive/successor.0.cd"], stored[..^20]);
        File.WriteAllBytes(_scratch["archive/successor.ab.ab"], stored);
        Assert.Equal([Restore], await LookAsync(hasLeader: false));
        Assert.Empty(await LookAsync(hasLeader: false, Restore));
        UseKey(1);
        Assert.Empty(await LookAsync(hasLeader: false));
    }

    private void UseKey(byte value) => new PkiDirectory(_scratch.Path).Write("backup.keys", Convert.ToBase64String([.. Enumerable.Repeat(value, 32)]) + "\n");

    private async Task<IReadOnlyList<RecordedSuccession>> LookAsync(bool hasLeader, params RecordedSuccession[] own)
    {
        ArchiveNotices notices = new(ArchiveUrl.Open($"file://{_scratch["archive"]}", OsFileSystem.Instance), new PkiDirectory(_scratch.Path), new VirtualClock());
        await notices.LookAsync(new ClusterRecord { Successions = { own } }, hasLeader);
        return notices.Successors;
    }
}
