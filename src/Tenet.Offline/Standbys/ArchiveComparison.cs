using Tenet.Archive;
using Tenet.Foundation.Text;
using Tenet.Offline.Archives;
using Tenet.Offline.Snapshots;
using Tenet.Raft;
using Tenet.Server;
using Tenet.Server.Features.Sites;

namespace Tenet.Offline.Standbys;

/// <summary>Compares a standby's log with the archive, and fetches what the log lacks (docs/spec/sites.md). It writes nothing, so the standby may run.</summary>
internal sealed class ArchiveComparison(MemberOptions options, MemberEnvironment environment, StandbyNote note)
{
    /// <summary>Empty entries are equal in all histories, so more than the last committed one is compared.</summary>
    private const ulong Overlap = 64;

    private const int DamagedMax = 4;
    private const int EntryOverhead = 100;

    private readonly string _cluster = HexId.Text(note.ClusterId);
    private long _itemsRead;

    /// <summary>The archive may be in the lost site. It is given up when nothing has come for this long.</summary>
    public TimeSpan SilenceMax { get; init; } = TimeSpan.FromSeconds(8);

    /// <summary>The fetched entries wait in memory, so that the archive cannot hold up or fail the building.</summary>
    public long BytesMax { get; init; } = 256 << 20;

    /// <summary>Waits until the archive's store answers, before this process touches it.</summary>
    public Action<CancellationToken>? AwaitStore { get; init; }

    /// <exception cref="IOException">The standby's log cannot be read.</exception>
    public async Task<ArchiveLead> RunAsync()
    {
        if (environment.Archive is null)
            return new("It has no --backup-url, so no archive can add to that.");
        (ArchiveObjects archive, Timelines timelines) listed;
        try
        {
            listed = await WatchAsync(List);
        }
        catch (Exception failure) when (IsOfArchive(failure))
        {
            return new($"Cannot tell whether the archive has later writes: {failure.Message.TrimEnd('.')}. If it is lost, give the new cluster another --backup-url.");
        }

        ArchiveLead lead = listed.timelines.Find(_cluster) is { Catalog: { IsEmpty: false } catalog }
            ? await CompareAsync(listed.archive, catalog)
            : new($"Cannot tell whether the archive has later writes: {listed.archive.Store.Place} has nothing of the cluster {_cluster}.");
        return lead with { Timelines = listed.timelines };
    }

    private static bool IsOfArchive(Exception failure) => failure is IOException or UnauthorizedAccessException or TimeoutException or MemberStartException;

    private (ArchiveObjects, Timelines) List(CancellationToken cancellation)
    {
        AwaitStore?.Invoke(cancellation);
        ArchiveObjects archive = environment.OpenArchive(options)!;
        return (archive, Timelines.Read(archive, cancellation));
    }

    private async Task<ArchiveLead> CompareAsync(ArchiveObjects archive, ArchiveCatalog catalog)
    {
        MemberLog log = LogAfter(note.Index);
        ulong committed = Math.Max(note.Index, log.Committed);
        ArchivePoint end = catalog.End;
        if (end.Index <= committed)
            return new("The archive has no later writes.");
        Dictionary<ulong, Entry> own = new[] { Math.Min(Overlap, committed), 1ul, 0ul }
            .Select(back => LogAfter(committed - back).Entries.ToDictionary(static entry => entry.Index))
            .FirstOrDefault(static entries => entries.Count > 0, []);
        Fetched fetched;
        try
        {
            fetched = await WatchAsync(cancellation => Fetch(archive, catalog, committed, own, cancellation));
        }
        catch (Exception failure) when (IsOfArchive(failure))
        {
            return new(end.Index <= log.Last
                ? "The archive has no later writes."
                : $"{Ahead(end, log.Last)} A take-over cannot read them: {failure.Message.TrimEnd('.')}. Their point, for a restore, is {PointOf(end)}.");
        }

        return Judge(fetched, end, own, log.Last);
    }

    private ArchiveLead Judge(Fetched fetched, ArchivePoint end, Dictionary<ulong, Entry> own, ulong last)
    {
        ArchiveLead lead = new("") { Entries = fetched.Entries, Time = fetched.Reached.Time };
        ulong stale = fetched.Entries.Where(entry => own.TryGetValue(entry.Index, out Entry mine) && mine.Term != entry.Term).Select(static entry => entry.Index).FirstOrDefault();
        ulong kept = stale == 0 ? last : stale - 1;
        ulong reached = Math.Max(kept, fetched.Reached.Index);
        string dropped = stale == 0 ? "" : $"The archive shows that the last {Count(last - kept)} of this standby had no quorum, and a take-over leaves them out. ";
        if (end.Index <= kept)
            return lead with { Report = "The archive has no later writes." };
        if (reached >= end.Index)
            return lead with { Report = $"{dropped}{Ahead(end, kept)} A take-over includes them." };
        string? better = fetched.Sound.Windows() is [.., var window] && window.To.Index > reached ? PointOf(window.To) : null;
        return lead with
        {
            Report = $"{dropped}{Ahead(end, kept)} A take-over includes {(reached > kept ? reached - kept : "none")} of them: {fetched.Obstacle}. "
                + (better is null ? "No restore gets more." : $"A restore of the point {better} gets more."),
            BetterRestore = better,
        };
    }

    private static string Count(ulong entries) => entries == 1 ? "1 entry" : $"{entries} entries";

    private string Ahead(ArchivePoint end, ulong last) =>
        $"The archive has later writes: it is {Count(end.Index - last)} and {Math.Max(0, (end.Time - note.Time).TotalSeconds):F0} s ahead, at {end}.";

    private string PointOf(ArchivePoint state) => ArchiveMoment.PointOf(_cluster, state).ToString();

    private MemberLog LogAfter(ulong index) => new(environment.Files, options.EffectiveWalDirectory, new(0, index));

    /// <summary>Another member's object may have the entries of a damaged one.</summary>
    /// <exception cref="IOException">The store fails, or a key is missing.</exception>
    private Fetched Fetch(ArchiveObjects archive, ArchiveCatalog catalog, ulong committed, Dictionary<ulong, Entry> own, CancellationToken cancellation)
    {
        string? damage = null;
        for (int damaged = 0; damaged <= DamagedMax; damaged++)
        {
            ArchivePoint reach = catalog.Reach(StartAfter(committed));
            string obstacle = damage ?? $"the archive lacks entry {reach.Index + 1}";
            if (reach.Index == committed)
                return new([], default, catalog, obstacle);
            List<ObjectName> objects = catalog.Covering(own.Keys.Append(committed).Min(), reach.Index);
            RestoreWay way = new(StartAfter(RunStart(objects, committed)), objects, reach.Index, null);
            try
            {
                return new(Read(archive, way, committed, own, cancellation), reach, catalog, obstacle);
            }
            catch (Foundation.CorruptionException failure) when (way.Blamed(failure) is { } blamed)
            {
                (damage, catalog) = ($"the object {blamed} is damaged", catalog.Without(blamed));
            }
            catch (ArchiveException obstruction)
            {
                return new([], default, catalog, obstruction.Message);
            }
        }

        return new([], default, catalog, damage!);
    }

    /// <summary>The entry after which the objects lead to a given one without a gap.</summary>
    private static ulong RunStart(List<ObjectName> objects, ulong index) =>
        Enumerable.Reverse(objects).Aggregate(index, static (start, name) => name.First <= start && name.Last.Index >= start ? name.First - 1 : start);

    /// <summary>The standby's data takes the place of the copy with which a restore begins.</summary>
    private ObjectName StartAfter(ulong index) => new(_cluster, ObjectKind.Base, index, new ArchivePoint(index, 0, default));

    private List<Entry> Read(ArchiveObjects archive, RestoreWay way, ulong committed, Dictionary<ulong, Entry> own, CancellationToken cancellation)
    {
        List<Entry> entries = [];
        (long bytes, ulong differing) = (0, 0);
        foreach (ArchivedItem item in new HistoryReader(archive, way, fetchesAhead: true).Read(new ObjectHeader(), cancellation).Where(static item => !item.IsMark))
        {
            Interlocked.Increment(ref _itemsRead);
            Entry entry = item.Entry;
            if (differing == 0 && own.TryGetValue(entry.Index, out Entry mine) && Contradicts(mine, entry, committed))
                differing = entry.Index;
            if (entry.Index <= committed)
                continue;
            entries.Add(entry);
            bytes += entry.Data.Length + EntryOverhead;
            if (bytes > BytesMax)
                throw new ArchiveException($"they are more than {ByteCounts.Format(BytesMax)}");
        }

        // Only now are the digests compared, so damage is not taken for another history.
        return differing == 0 ? entries : throw new ArchiveException($"its entry {differing} is not this standby's, so it has another history with the same cluster ID");
    }

    /// <summary>Within one history, only an entry that is not committed can be replaced, and only by one of another term.</summary>
    private static bool Contradicts(Entry own, Entry archived, ulong committed) => own.Term == archived.Term
        ? own.Type != archived.Type || !own.Data.Span.SequenceEqual(archived.Data.Span)
        : own.Index <= committed;

    /// <summary>A share that hangs ignores a cancellation, so its thread is left behind.</summary>
    private async Task<T> WatchAsync<T>(Func<CancellationToken, T> read)
    {
        using CancellationTokenSource ending = CancellationTokenSource.CreateLinkedTokenSource(environment.StartCancellation);
        CancellationToken token = ending.Token;
        Task<T> reading = Task.Factory.StartNew(() => read(token), token, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        for (long before = -1; before != Interlocked.Read(ref _itemsRead);)
        {
            before = Interlocked.Read(ref _itemsRead);
            if (await Task.WhenAny(reading, Task.Delay(SilenceMax, token)) == reading)
                return await reading;
            token.ThrowIfCancellationRequested();
        }

        await ending.CancelAsync();
        throw new TimeoutException($"nothing has come from {environment.Archive!.Place} for {SilenceMax.TotalSeconds:F0} s");
    }

    /// <param name="Entries">The entries that can be taken.</param>
    /// <param name="Reached">The state after them.</param>
    /// <param name="Sound">The catalog without the objects that were found damaged.</param>
    /// <param name="Obstacle">Why later entries cannot be taken, if there are any.</param>
    private sealed record Fetched(List<Entry> Entries, ArchivePoint Reached, ArchiveCatalog Sound, string Obstacle);
}
