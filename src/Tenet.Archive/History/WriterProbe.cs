namespace Tenet.Archive;

/// <summary>
/// Finds out through the store alone whether a cluster still writes (docs/spec/archive.md, 9). An idle writer of any release looks for its last object in
/// each period, and writes it again if it is gone. So that object is set aside for a while, where only readers find it.
/// </summary>
/// <param name="archive">The archive. The caller has reserved it, so no other probe runs.</param>
/// <param name="seen">What it had before.</param>
/// <param name="clock">Measures the wait.</param>
internal sealed class WriterProbe(ArchiveObjects archive, Timelines seen, TimeProvider clock)
{
    /// <summary>After a slow listing, a writer rests so many times as long.</summary>
    private const int RestFactor = 20;

    private static readonly TimeSpan RestMax = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly IArchiveStore _store = archive.Store;

    /// <summary>True to set nothing aside. Only a writer with new entries is found then, and the archive need not be reserved.</summary>
    public bool OnlyReads { get; init; }

    /// <summary>A writer takes one period to notice, and one to write. The rest is for its upload, or for an election.</summary>
    public static TimeSpan TimeFor(TimeSpan interval) => 1.5 * interval + TimeSpan.FromSeconds(5);

    /// <returns>A cluster that writes; null if none has in this time.</returns>
    /// <exception cref="IOException">The store has failed, so nobody can tell.</exception>
    public async Task<string?> FindAsync(TimeSpan time, CancellationToken cancellation)
    {
        if (!OnlyReads)
            PutBack();
        long began = clock.GetTimestamp();
        HashSet<ObjectName> known = [.. Entries(cancellation)];
        TimeSpan rest = TimeSpan.FromTicks(Math.Min(RestFactor * clock.GetElapsedTime(began).Ticks, RestMax.Ticks));
        if (known.FirstOrDefault(name => name.Last.Index > seen.Find(name.Cluster)!.Catalog.End.Index) is { } later)
            return later.Cluster;
        if (OnlyReads)
            return await WatchAsync(known, time + rest, cancellation);
        try
        {
            ObjectName[] last = [.. known.GroupBy(static name => name.Cluster).SelectMany(static all => all.GroupBy(static name => name.Last.Index).MaxBy(static some => some.Key)!)];
            foreach (ObjectName name in last)
                Move(name.ToString(), name + ArchiveObjects.Aside);
            known.ExceptWith(last);
            return await WatchAsync(known, time + rest, cancellation);
        }
        finally
        {
            PutBack();
        }
    }

    /// <summary>Ends a probe, also one that was killed. An object that its writer has made again stays, because later ones continue its chain.</summary>
    public void PutBack()
    {
        string[] names = [.. seen.All.SelectMany(timeline => _store.List($"{timeline.Cluster}/log/", CancellationToken.None))];
        foreach (string name in ArchiveObjects.AsideIn(names).Select(static name => name.ToString()))
        {
            if (names.Contains(name))
                _store.Delete(name + ArchiveObjects.Aside, CancellationToken.None);
            else
                Move(name + ArchiveObjects.Aside, name);
        }
    }

    private async Task<string?> WatchAsync(HashSet<ObjectName> known, TimeSpan time, CancellationToken cancellation)
    {
        for (long began = clock.GetTimestamp(); clock.GetElapsedTime(began) < time;)
        {
            await Task.Delay(Pause, clock, cancellation);
            if (Entries(cancellation).FirstOrDefault(name => !known.Contains(name)) is { } written)
                return written.Cluster;
        }

        return null;
    }

    private IEnumerable<ObjectName> Entries(CancellationToken cancellation) =>
        (seen.Living() is { Count: > 0 } living ? living : seen.All).SelectMany(timeline => archive.List($"{timeline.Cluster}/log/", cancellation));

    /// <summary>The object may be the only copy of its entries. So in a bucket, the new one is read back before the old one goes.</summary>
    private void Move(string from, string to)
    {
        if (_store is DirectoryStore directory)
        {
            directory.Rename(from, to);
            return;
        }

        using (Stream source = _store.Read(from, CancellationToken.None))
            _store.Write(to, source.CopyTo, CancellationToken.None);
        bool isWhole = DigestOf(from).SequenceEqual(DigestOf(to));
        _store.Delete(isWhole ? from : to, CancellationToken.None);
        if (!isWhole)
            throw new IOException($"the store has damaged a copy of {archive.PathOf(from)}");
    }

    private byte[] DigestOf(string name)
    {
        using Stream content = _store.Read(name, CancellationToken.None);
        using Foundation.Hashes.FileDigest digest = new();
        byte[] piece = new byte[64 * 1024];
        while (content.Read(piece) is > 0 and int count)
            digest.Append(piece.AsSpan(0, count));
        return digest.Finish();
    }
}
