using Tenet.Foundation.Threads;
using Tenet.Peer.Tests.Support;
using Tenet.Raft;

namespace Tenet.Peer.Tests;

/// <summary>The thread that reads appends also syncs them. A disk that stalls it must hold up neither heartbeats nor the sender.</summary>
public sealed class StalledReaderTests
{
    [Fact]
    public async Task Heartbeats_arrive_and_the_leader_goes_on_while_the_reader_of_appends_waits_for_its_disk()
    {
        const int Appends = 1_000;
        PeerTransportOptions patient = new() { ReadTimeout = TimeSpan.FromMinutes(2), WriteTimeout = TimeSpan.FromMinutes(2) };
        await using PeerNode leader = await PeerNode.StartAsync(1, options: patient);
        await using PeerNode follower = await PeerNode.StartAsync(2, options: patient);
        using StalledSync sync = new();
        bool heartbeatMayWait = false;
        follower.Member.Refusal = message =>
        {
            heartbeatMayWait |= Errands.TryAdd(sync, ErrandKinds.Log) && message is Heartbeat;
            return null;
        };
        PeerNode.Join(leader, follower);
        await Eventually.TrueAsync("they are connected", () => leader.Transport.Find(2)!.HasStreams);

        // Each is small enough for the sender to write it itself. Together they are more than the connection holds.
        byte[] data = new byte[30_000];
        void Append(ulong after) => leader.Transport.Send([new AppendEntries(2, 1, 7, 7, after, [new Entry(7, after + 1, EntryType.Normal, data)], 0)]);
        Append(0);
        await Eventually.TrueAsync("the reader waits for the disk", () => sync.HasBegun);
        for (ulong index = 1; index < Appends; index++)
            Append(index);
        leader.Transport.Send([new Heartbeat(2, 1, 7, 0, default)]);
        await Eventually.TrueAsync("the heartbeat has arrived", () => follower.Member.Received.OfType<Heartbeat>().Any());
        Assert.Single(follower.Member.Received.OfType<AppendEntries>());
        Assert.False(heartbeatMayWait);

        sync.End();
        await Eventually.TrueAsync("all appends have arrived", () => follower.Member.Received.Count == Appends + 1);
        Assert.Equal(Enumerable.Range(0, Appends).Select(static index => (ulong)index), follower.Member.Received.OfType<AppendEntries>().Select(static append => append.Index));
    }

    private sealed class StalledSync : IErrand, IDisposable
    {
        private readonly TaskCompletionSource _ended = new();
        private volatile bool _hasBegun;

        public bool HasBegun => _hasBegun;

        public void Run()
        {
            _hasBegun = true;
            _ended.Task.Wait();
        }

        public void HandOver()
        {
            // The log's own thread would sync.
        }

        public void End() => _ended.TrySetResult();

        public void Dispose() => End();
    }
}
