using System.Globalization;

namespace Tenet.State.Leases;

/// <summary>
/// The id of a lease, where it stands beside other numbers: it can be used as a number, but no number can be used in its place.
/// </summary>
/// <param name="Value">The number: any but 0, which is no lease.</param>
public readonly record struct LeaseId(long Value)
{
    /// <summary>The number.</summary>
    public static implicit operator long(LeaseId id) => id.Value;

    /// <summary>The id as etcdctl prints it.</summary>
    public override string ToString() => Value.ToString("x16", CultureInfo.InvariantCulture);
}
