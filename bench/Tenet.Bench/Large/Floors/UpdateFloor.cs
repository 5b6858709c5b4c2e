using System.Diagnostics;
using System.Security.Cryptography;
using Tenet.Bench.Kubernetes;
using Tenet.Foundation.Checksums;

namespace Tenet.Bench.Large.Floors;

/// <summary>
/// The least that an update costs. The client calls the members in turn, and a follower forwards to the leader. Entry, acknowledgement and commit pass between
/// the leader and each follower. Each member checksums the value, syncs it to its log, writes it to its database, and sends it to a watcher with the previous
/// value. A member is one thread that sleeps in its socket or its disk. There are no heartbeats and no pings of HTTP/2.
/// </summary>
internal sealed class UpdateFloor(int members, LoadShape shape, string directory) : IDisposable
{
    private const int Leader = 0;
    private const int CommitBytes = 8 << 20;

    /// <summary>Without a fixed rate, a quarter of the calls in flight share each message and each sync.</summary>
    private readonly int _batch = shape.Rate == 0 ? 32 : 1;

    private readonly int _rounds = shape.Rate == 0 ? 450 / members : 4 * shape.Rate;
    private readonly LinkEnds[] _calls = Connect(members);
    private readonly LinkEnds[] _watches = Connect(members);

    /// <summary>The leader is the server of these.</summary>
    private readonly LinkEnds[] _followers = Connect(members - 1);

    private int EntryBytes => _batch * (shape.ValueBytes + SealedLink.NoteBytes);

    private int AnswerBytes => _batch * SealedLink.NoteBytes;

    /// <returns>The CPU time of all members for an update.</returns>
    public async Task<TimeSpan> MeasureAsync()
    {
        FloorFile[] files = [.. Enumerable.Range(0, 2 * members).Select(_ => new FloorFile(directory, (long)_rounds * EntryBytes))];
        try
        {
            Action Member(int number) => () => Serve(number, files[2 * number], files[2 * number + 1]);

            return (await FloorThreads.RunAsync(_rounds * _batch, Call, Enumerable.Range(0, members).Select(Member))).CpuTime;
        }
        finally
        {
            Array.ForEach(files, static file => file.Dispose());
        }
    }

    public void Dispose()
    {
        foreach (LinkEnds link in _calls.Concat(_watches).Concat(_followers))
            link.Dispose();
    }

    private static LinkEnds[] Connect(int count) => [.. Enumerable.Range(0, count).Select(static _ => SealedLink.Connect())];

    private static void Log(FloorFile log, ReadOnlySpan<byte> entries)
    {
        _ = Crc32C.Compute(entries);
        log.Append(entries);
        log.Sync();
    }

    private void Call()
    {
        byte[] buffer = RandomNumberGenerator.GetBytes(2 * EntryBytes);
        TimeSpan interval = shape.Rate == 0 ? TimeSpan.Zero : TimeSpan.FromSeconds(1) / shape.Rate;
        long began = Stopwatch.GetTimestamp();
        for (int round = 0; round < _rounds; round++)
        {
            TimeSpan early = round * interval - Stopwatch.GetElapsedTime(began);
            if (early > TimeSpan.Zero)
                Thread.Sleep(early);
            SealedLink called = _calls[round % members].Client;
            called.Send(buffer.AsSpan(0, EntryBytes));
            called.Receive(buffer.AsSpan(0, AnswerBytes));
            foreach (LinkEnds watch in _watches)
                watch.Client.Receive(buffer);
        }
    }

    private void Serve(int member, FloorFile log, FloorFile database)
    {
        byte[] events = new byte[2 * EntryBytes];
        Span<byte> entries = events.AsSpan(0, EntryBytes);
        for (int round = 0; round < _rounds; round++)
        {
            int called = round % members;
            if (member == called)
                _calls[member].Server.Receive(entries);
            if (member == Leader)
                Lead(called, entries, log);
            else
                Follow(member, called, entries, log);
            if (member == called)
                _calls[member].Server.Send(entries[..AnswerBytes]);

            _ = Crc32C.Compute(events.AsSpan(EntryBytes));
            _watches[member].Server.Send(events);
            database.Append(entries);
            if (database.Unflushed >= CommitBytes)
                database.Sync();
        }

        database.Sync();
    }

    private void Lead(int called, Span<byte> entries, FloorFile log)
    {
        Span<byte> note = stackalloc byte[SealedLink.NoteBytes];
        if (called != Leader)
            _followers[called - 1].Server.Receive(entries);
        foreach (LinkEnds follower in _followers)
            follower.Server.Send(entries);
        Log(log, entries);
        foreach (LinkEnds follower in _followers)
            follower.Server.Receive(note);
        foreach (LinkEnds follower in _followers)
            follower.Server.Send(note);
    }

    private void Follow(int member, int called, Span<byte> entries, FloorFile log)
    {
        Span<byte> note = stackalloc byte[SealedLink.NoteBytes];
        SealedLink leader = _followers[member - 1].Client;
        if (member == called)
            leader.Send(entries);
        leader.Receive(entries);
        Log(log, entries);
        leader.Send(note);
        leader.Receive(note);
    }
}
