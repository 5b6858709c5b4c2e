using Tenet.Foundation.Text;

namespace Tenet.Foundation;

/// <summary>
/// The id of a member, where it stands beside other numbers: it can be used as a number, but no number can be used in its place.
/// </summary>
/// <param name="Value">The number; 0 is no member.</param>
public readonly record struct MemberId(ulong Value)
{
    /// <summary>The number.</summary>
    public static implicit operator ulong(MemberId id) => id.Value;

    /// <summary>The id as etcd prints it.</summary>
    public override string ToString() => HexId.Text(Value);
}
