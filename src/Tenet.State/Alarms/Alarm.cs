using Tenet.Protocol.Etcdserverpb;

namespace Tenet.State.Alarms;

/// <summary>An alarm that a member has raised.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct Alarm(ulong MemberId, AlarmType Type) : IComparable<Alarm>
{
    /// <summary>Compares by type, then by member.</summary>
    public int CompareTo(Alarm other) => Type != other.Type ? Type.CompareTo(other.Type) : MemberId.CompareTo(other.MemberId);

    /// <summary>Creates the message for clients. Its encoding is also the key in bucket <c>alarm</c>.</summary>
    public AlarmMember ToMessage() => new() { MemberID = MemberId, Alarm = Type };

    /// <summary>True if the left alarm comes first.</summary>
    public static bool operator <(Alarm left, Alarm right) => left.CompareTo(right) < 0;

    /// <summary>True if the left alarm comes last.</summary>
    public static bool operator >(Alarm left, Alarm right) => left.CompareTo(right) > 0;

    /// <summary>True if the left alarm comes first or both are equal.</summary>
    public static bool operator <=(Alarm left, Alarm right) => left.CompareTo(right) <= 0;

    /// <summary>True if the left alarm comes last or both are equal.</summary>
    public static bool operator >=(Alarm left, Alarm right) => left.CompareTo(right) >= 0;
}
