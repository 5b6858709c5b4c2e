namespace Tenet.Rpc.Http2;

/// <summary>The limits of one connection.</summary>
/// <param name="StreamsMax">How many requests it may have open.</param>
/// <param name="Pings">Limits how often the caller may ping; null for no limit.</param>
/// <param name="PingAfter">How long the caller may be silent before it is pinged.</param>
/// <param name="PingTimeout">How long a ping may stay unanswered.</param>
internal sealed record Http2Options(uint StreamsMax, PingPolicy? Pings, TimeSpan PingAfter, TimeSpan PingTimeout);
