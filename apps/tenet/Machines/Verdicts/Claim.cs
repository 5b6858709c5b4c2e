using Tenet.Protocol.Tenetpb;

namespace Tenet.App.Machines;

/// <summary>The claim that a cluster has replaced another, or that a machine has moved.</summary>
/// <param name="Succession">What has happened, with its time by the clock of the machine that did it.</param>
/// <param name="LocalMillis">That time by this machine's clock.</param>
internal sealed record Claim(RecordedSuccession Succession, long LocalMillis)
{
    /// <summary>True if a peer has told of it.</summary>
    public bool IsPassedOn { get; init; }

    public bool IsTakeOver => Succession.StandbyKey.Length > 0;

    public bool IsMove => Succession.ClusterId == 0;

    public static Claim Own(RecordedSuccession succession) => new(succession, succession.TimeMillis);

    public static Claim Received(SentClaim sent, DateTimeOffset now) => new(sent.Succession ?? new(), now.ToUnixTimeMilliseconds() - sent.AgeMillis);

    /// <summary>Gets the succession with which one list leaves the other; null if it has none. Those that follow it stand and fall with it.</summary>
    public static Claim? FirstOnlyIn(IEnumerable<Claim> one, IReadOnlyList<Claim> other) =>
        one.Reverse().TakeWhile(claim => other.All(shared => shared.Succession.ClusterId != claim.Succession.ClusterId)).LastOrDefault();

    public SentClaim Sent(DateTimeOffset now) => new() { Succession = Succession, AgeMillis = now.ToUnixTimeMilliseconds() - LocalMillis, IsPassedOn = IsPassedOn };
}
