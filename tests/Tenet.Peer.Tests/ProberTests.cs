using Tenet.Peer.Tests.Support;
using Tenet.Server.Peers;

namespace Tenet.Peer.Tests;

public sealed class ProberTests
{
    private static readonly PeerTransportOptions Brisk = new() { ReadTimeout = TimeSpan.FromSeconds(2.5) };

    [Fact]
    public async Task A_peers_clock_is_known_within_the_round_trip_and_forgotten_with_the_peer()
    {
        TimeSpan ahead = TimeSpan.FromDays(3);
        await using PeerNode asker = await PeerNode.StartAsync(1, options: Brisk);
        IPeerTransport transport = asker.Transport;
        await using (PeerNode peer = await PeerNode.StartAsync(2, options: Brisk with { Clock = new WrongClock(ahead) }))
        {
            PeerNode.Join(asker, peer);
            await Eventually.TrueAsync("the clock is known", () => transport.ClockOf(2) is { } clock && clock.Least < ahead && ahead < clock.Most);
        }

        await Eventually.TrueAsync("it is forgotten", () => transport.ClockOf(2) is null);
    }

    private sealed class WrongClock(TimeSpan ahead) : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + ahead;
    }
}
