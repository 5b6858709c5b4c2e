namespace Tenet.Protocol.Calls;

/// <summary>The metadata of the writes of <c>tenetpb.Once</c> (docs/spec/writes.md).</summary>
internal static class WriteMetadata
{
    /// <summary>32 hexadecimal digits.</summary>
    public const string Id = "tenet-write-id";

    /// <summary>As <c>Ticket</c> gave it.</summary>
    public const string Ticket = "tenet-write-ticket";

    /// <summary><c>true</c> if an earlier attempt may have been executed.</summary>
    public const string Repeat = "tenet-write-repeat";
}
