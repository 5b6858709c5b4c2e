using Tenet.Protocol.Calls;

namespace Tenet.Client.Calls;

/// <summary>The metadata of one attempt at a write of <c>tenetpb.Once</c>. It stands apart from the caller's, which only HttpClient can send.</summary>
internal sealed record WriteId(Guid Id, string Ticket, bool IsRepeat = false)
{
    public const string Format = "N";

    public const int Digits = 32;

    public static KeyValuePair<string, string> Repeat { get; } = new(WriteMetadata.Repeat, "true");

    /// <summary>The system's randomness: a generator in the process would give the same IDs in all clones of a virtual machine.</summary>
    public static WriteId New(string ticket) => new(Guid.NewGuid(), ticket);
}
