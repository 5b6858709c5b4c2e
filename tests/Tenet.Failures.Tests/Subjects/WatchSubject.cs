namespace Tenet.Failures.Tests.Subjects;

/// <summary>A plain watch, and <see cref="Watch.FollowAsync"/> on the same keys. The keys are numbered in the order of their creation.</summary>
internal sealed class WatchSubject(Scenario scenario) : Subject(scenario)
{
    private static readonly KeyRange s_range = KeyRange.Prefix("watch/");

    private readonly List<string> _created = [];
    private Reader<WatchEvent> _plain = null!;
    private Reader<WatchBatch> _follower = null!;

    public override async Task StartAsync()
    {
        _plain = new(Client.Watch.EventsAsync(s_range, new WatchOptions { StartRevision = 1 }, Stop));
        _follower = new(Client.Watch.FollowAsync(s_range, Stop));
        await Wait.UntilAsync(() => _follower.Items is [{ IsSnapshot: true, Events: [] }]);
        await BothSeeAsync("1-before");
    }

    public override Task AfterBackupAsync() => BothSeeAsync("2-unsaved");

    public override async Task DuringAsync()
    {
        switch (Failure)
        {
            case Failure.SilentEndpoint or Failure.FrozenLeader or Failure.BlockedPool:
                await BothSeeAsync("3-during");
                break;
            case Failure.Restore:
                await Wait.ThrowsAsync<HistoryChangedException>(_plain.End);
                _created.Remove("watch/2-unsaved");
                break;
            case Failure.CompactionInAnOutage:
                await CreateAsync("3-during");
                break;
            case Failure.ChangedRoles:
                await BothThrowAsync<AccessDeniedException>();
                break;
            case Failure.Disposal:
                await CreateAsync("3-during");
                await BothThrowAsync<ClientDisposedException>();
                Assert.Equal(1, _plain.Count);
                break;
        }
    }

    public override async Task AfterAsync()
    {
        switch (Failure)
        {
            case Failure.Restore:
                await FollowsFromSnapshotAsync(2);
                break;
            case Failure.CompactionInAnOutage:
                await Wait.ThrowsAsync<CompactedException>(_plain.End);
                await FollowsFromSnapshotAsync(2);
                break;
            case Failure.ChangedRoles:
                _follower = new(Client.Watch.FollowAsync(s_range, Stop));
                await FollowsFromSnapshotAsync(1);
                break;
            default:
                await BothSeeAsync("4-after");
                Assert.Single(_follower.Items, static batch => batch.IsSnapshot);
                break;
        }
    }

    private async Task CreateAsync(string name)
    {
        _created.Add($"watch/{name}");
        await Site.CreateAsync(_created[^1]);
    }

    private async Task BothSeeAsync(string name)
    {
        await CreateAsync(name);
        await HasEachKeyOnceAsync(() => _plain.Items);
        await HasEachKeyOnceAsync(SinceLastSnapshot);
    }

    private Task<T[]> BothThrowAsync<T>()
        where T : Exception => Task.WhenAll(Wait.ThrowsAsync<T>(_plain.End), Wait.ThrowsAsync<T>(_follower.End));

    private async Task FollowsFromSnapshotAsync(int number)
    {
        await Wait.UntilAsync(() => _follower.Items.Count(static batch => batch.IsSnapshot) == number);
        await CreateAsync("4-after");
        await HasEachKeyOnceAsync(SinceLastSnapshot);
    }

    private WatchEvent[] SinceLastSnapshot()
    {
        WatchBatch[] batches = _follower.Items;
        return [.. batches[Array.FindLastIndex(batches, static batch => batch.IsSnapshot)..].SelectMany(static batch => batch.Events)];
    }

    private async Task HasEachKeyOnceAsync(Func<WatchEvent[]> events)
    {
        await Wait.UntilAsync(() => events().Length >= _created.Count, $"{_created[^1]} arrives");
        Assert.Equal(_created, events().Select(static change => change.Item.KeyText));
    }
}
