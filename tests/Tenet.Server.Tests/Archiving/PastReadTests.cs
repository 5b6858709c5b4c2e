using Tenet.Archive;
using Tenet.Foundation;
using Tenet.Foundation.Files.Simulation;
using Tenet.Foundation.Randomness;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Features.Archive;
using Tenet.Server.Tests.Support;

namespace Tenet.Server.Tests.Archiving;

/// <summary>A member reads past states from its archive for a client.</summary>
public sealed class PastReadTests : ArchiveTestBase
{
    private const string Scratch = "/data/member/archive-read";

    [Fact]
    public async Task Each_compacted_state_is_read_by_its_revision_and_by_its_time()
    {
        using TestMember member = Started(Store, OftenCopied);
        List<DateTimeOffset> times = PutSpaced(member, Values(15));
        member.Run(member.Member.Kv.Compact(new CompactionRequest { Revision = 16 }, member.Call));
        for (int i = 0; i < times.Count; i++)
        {
            Assert.Equal($"{i + 2}: k=v{i + 1}", await PastAsync(member, new(i + 2, null)));
            Assert.Equal($"{i + 2}: k=v{i + 1}", await PastAsync(member, new(null, times[i])));
        }

        Assert.False(Disk.DirectoryExists(Scratch));
        Assert.Contains("begins later", await RefusalAsync(member, new(null, times[0].AddHours(-1))), StringComparison.Ordinal);
    }

    [Fact]
    public async Task No_progress_follows_the_last_response_if_the_restore_is_slow_to_end()
    {
        using TestMember member = Started();
        PutSpaced(member, "a", "b");
        TaskCompletionSource isHeld = new();
        using ManualResetEventSlim mayEnd = new();
        member.Log.BeforeWrite = message =>
        {
            if (message.StartsWith("read a past state", StringComparison.Ordinal) && isHeld.TrySetResult())
                mayEnd.Wait(Eventually.Limit);
        };
        ArchivedRangeResponse? last = null;
        await foreach (ArchivedRangeResponse response in Past(member, new(2, null)))
        {
            last = response;
            if (isHeld.Task.IsCompleted && response.Progress.Length > 0)
                mayEnd.Set();
        }

        Assert.True(mayEnd.IsSet);
        Assert.True(last!.IsComplete);
    }

    [Fact]
    public async Task A_state_that_is_not_archived_yet_is_awaited()
    {
        using TestMember member = Started();
        PutSpaced(member, "a");
        member.Stalled = "archive";
        member.Put("k", "b");
        await using IAsyncEnumerator<ArchivedRangeResponse> responses = Past(member, new(3, null)).GetAsyncEnumerator();
        await ReadUntilAsync(responses, static each => each.Progress.Contains("until the latest writes", StringComparison.Ordinal));
        member.Stalled = null;
        member.RunFor(Interval);
        await ReadUntilAsync(responses, static each => each.Kvs.Count > 0);
        Assert.Equal("b", responses.Current.Kvs.Single().Value.ToStringUtf8());
    }

    [Fact]
    public async Task The_end_of_an_archive_that_lacks_later_writes_is_not_given_for_a_later_time()
    {
        FailingStore store = new(Store);
        using TestMember member = Started(store, static options => options with { ArchiveInterval = TimeSpan.FromMilliseconds(100) });
        PutSpaced(member, "a");
        store.RefusesWrite = "/";
        DateTimeOffset later = PutSpaced(member, "b")[0];
        Assert.Contains("the archive ends with revision 2", await RefusalAsync(member, new(null, later)), StringComparison.Ordinal);
        Assert.Contains("the archive ends earlier", await RefusalAsync(member, new(3, null)), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_history_of_another_cluster_with_the_same_ID_is_refused()
    {
        using (TestMember stranger = TestMember.Started(new SimFileSystem(), replace: environment => environment with { Archive = Store }))
            PutSpaced(stranger, "theirs", "theirs too");
        using TestMember member = Started();
        PutSpaced(member, "a", "b", "c");
        Assert.Contains("another cluster", await RefusalAsync(member, new(2, null)), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_damaged_copy_is_passed_over_and_damaged_entries_give_no_keys()
    {
        using TestMember member = Started(Store, OftenCopied);
        PutSpaced(member, Values(10));
        ObjectName copy = Catalog().WaysTo(11L).First().Base;
        Assert.NotEqual(Catalog().Bases[0], copy);
        using (Damage(copy.ToString(), new SeededRandom(1)))
            Assert.Equal("11: k=v10", await PastAsync(member, new(11, null)));
        using (Damage(EndingWith(3).ToString(), new SeededRandom(1)))
            await Assert.ThrowsAsync<CorruptionException>(() => PastAsync(member, new(3, null)));
        Assert.False(Disk.DirectoryExists(Scratch));
    }

    [Fact]
    public async Task A_store_that_lists_but_does_not_read_is_named_as_the_cause()
    {
        FailingStore store = new(Store);
        using TestMember member = Started(store);
        PutSpaced(member, "a", "b");
        store.BeforeRead = static name =>
        {
            if (ObjectName.Parse(name) is not null)
                throw new IOException("connection refused");
        };
        Assert.Contains("connection refused", (await Assert.ThrowsAnyAsync<IOException>(() => PastAsync(member, new(2, null)))).Message, StringComparison.Ordinal);
        store.BeforeRead = null;
        Assert.Equal("2: k=a", await PastAsync(member, new(2, null)));
    }

    [Fact]
    public async Task A_restore_that_would_fill_the_disk_is_refused()
    {
        using TestMember member = Started();
        PutSpaced(member, "a", "b");
        Disk.CapacityBytes = Disk.OccupiedBytes + 4096;
        Assert.Contains("free in /data/member", (await Assert.ThrowsAsync<ProofPostponedException>(() => PastAsync(member, new(2, null)))).Message, StringComparison.Ordinal);
        Disk.CapacityBytes = long.MaxValue;
        Assert.Equal("2: k=a", await PastAsync(member, new(2, null)));
    }

    [Fact]
    public async Task A_second_caller_waits_for_the_first_whose_files_are_removed_when_it_gives_up()
    {
        FailingStore store = new(Store);
        using TestMember member = Started(store);
        PutSpaced(member, "a", "b");
        using ManualResetEventSlim mayRead = new();
        store.BeforeRead = name => mayRead.Wait(ObjectName.Parse(name)?.Kind == ObjectKind.Base ? Eventually.Limit : TimeSpan.Zero);
        using CancellationTokenSource givingUp = new();
        Task first = Past(member, new(2, null), givingUp.Token).ToListAsync().AsTask();
        await Eventually.TrueAsync("the first restore has begun", () => Disk.DirectoryExists(Scratch));

        await using IAsyncEnumerator<ArchivedRangeResponse> second = Past(member, new(3, null)).GetAsyncEnumerator();
        await ReadUntilAsync(second, static each => each.Progress.Contains("another caller", StringComparison.Ordinal));
        await givingUp.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first);
        mayRead.Set();
        await Eventually.TrueAsync("its files are gone", () => !Disk.DirectoryExists(Scratch));
        await ReadUntilAsync(second, static each => each.IsComplete);
        Assert.Equal(3, second.Current.Revision);
    }

    [Fact]
    public void A_restart_deletes_what_is_left_of_a_restore()
    {
        Started().Dispose();
        Disk.CreateDirectory(Scratch);
        using TestMember member = Started();
        member.RunFor(Interval);
        Assert.False(Disk.DirectoryExists(Scratch));
    }

    private static async Task<string> RefusalAsync(TestMember member, ArchiveTarget target) => (await Assert.ThrowsAsync<PastLackException>(() => PastAsync(member, target))).Message;

    private static async Task ReadUntilAsync(IAsyncEnumerator<ArchivedRangeResponse> responses, Func<ArchivedRangeResponse, bool> condition)
    {
        do
            Assert.True(await responses.MoveNextAsync().AsTask().WaitAsync(Eventually.Limit));
        while (!condition(responses.Current));
    }
}
