namespace Tenet.Client.Discovery;

/// <summary>The response of a DNS server.</summary>
/// <param name="Code">0 for an answer, 3 for a name that does not exist, anything else for a failure.</param>
/// <param name="Truncated">True if the response was too long and must be requested over TCP.</param>
/// <param name="Services">The SRV records.</param>
internal sealed record DnsAnswer(int Code, bool Truncated, IReadOnlyList<DnsService> Services);
