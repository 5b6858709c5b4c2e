namespace Tenet.Protocol.Etcdserverpb;

/// <summary>A write whose values can stay in the array into which a member has received them.</summary>
internal interface IReceivedWrite
{
    /// <summary>That array, while its end is free for the rest of an entry; empty afterwards. Null if the request was made in another way.</summary>
    byte[]? Received { get; set; }
}

public sealed partial class PutRequest : IReceivedWrite
{
    byte[]? IReceivedWrite.Received { get; set; }
}

public sealed partial class TxnRequest : IReceivedWrite
{
    byte[]? IReceivedWrite.Received { get; set; }
}
