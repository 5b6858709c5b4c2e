using System.Globalization;

namespace Tenet.State.Leases;

/// <summary>A lease ID, for places where it could be confused with other numbers. It converts implicitly to a number, but not from one.</summary>
/// <param name="Value">The number: any but 0, which is no lease.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct LeaseId(long Value)
{
    /// <summary>The number.</summary>
    public static implicit operator long(LeaseId id) => id.Value;

    /// <summary>The id as etcdctl prints it.</summary>
    public override string ToString() => Value.ToString("x16", CultureInfo.InvariantCulture);
}
