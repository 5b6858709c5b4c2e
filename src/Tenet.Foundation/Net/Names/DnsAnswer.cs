namespace Tenet.Foundation.Net.Names;

/// <summary>The response of a DNS server.</summary>
/// <param name="Code">0 for an answer, 3 for a name that does not exist, anything else for a failure.</param>
/// <param name="Truncated">True if the response was too long and must be requested over TCP.</param>
/// <param name="Records">The records of the type that was asked for.</param>
internal sealed record DnsAnswer(int Code, bool Truncated, IReadOnlyList<DnsRecord> Records);

/// <summary>An SRV record, or a PTR record, which has only a target. The target ends with a dot.</summary>
internal sealed record DnsRecord(string Target, ushort Priority = 0, ushort Weight = 0, ushort Port = 0);

internal enum DnsType
{
    Pointer = 12,
    Service = 33,
}
