namespace Tenet.Raft;

/// <summary>A configuration change of one member: the only form that etcd's own log contains.</summary>
/// <param name="Id">The proposer's request id; null omits the field from the encoding, as in bootstrap entries.</param>
/// <param name="Type">The kind of change.</param>
/// <param name="NodeId">The member that is changed.</param>
/// <param name="Context">The application's bytes.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ConfChange(ulong? Id, ConfChangeType Type, ulong NodeId, ReadOnlyMemory<byte> Context)
{
    /// <summary>The same change in the general form, in which it is applied.</summary>
    public ConfChangeV2 ToV2() => new(null, [new ConfChangeSingle(Type, NodeId)], Context);
}
