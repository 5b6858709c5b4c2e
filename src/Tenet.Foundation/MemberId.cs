using Tenet.Foundation.Text;

namespace Tenet.Foundation;

/// <summary>The id of a member, typed so that it is not confused with other numbers. It converts implicitly to a number, but not from one.</summary>
/// <param name="Value">The number; 0 is no member.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct MemberId(ulong Value)
{
    /// <summary>The number.</summary>
    public static implicit operator ulong(MemberId id) => id.Value;

    /// <summary>The id as etcd prints it.</summary>
    public override string ToString() => HexId.Text(Value);
}
