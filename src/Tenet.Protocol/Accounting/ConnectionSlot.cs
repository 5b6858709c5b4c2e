using System.Net;

namespace Tenet.Protocol.Accounting;

/// <summary>The memory that is set aside for one connection, from before its handshake to its end. <see cref="ConnectionAdmission"/> changes it under its lock.</summary>
internal sealed class ConnectionSlot(ConnectionAdmission admission, ClientClass kind, IPAddress address, long bytes, long takenAt, Action close) : IDisposable
{
    public ClientClass Class => kind;

    public IPAddress Address => address;

    public long Bytes => bytes;

    /// <summary>A timestamp of <see cref="UsageLedger.Clock"/>.</summary>
    public long TakenAt => takenAt;

    /// <summary>When its last call began, until it <see cref="IsResident"/>. It is set without the lock.</summary>
    public long CalledAt { get; set; }

    /// <summary>Its place among the regular slots or in a reserve.</summary>
    public LinkedListNode<ConnectionSlot> Place => field ??= new(this);

    /// <summary>True once it was allowed a lease or a watch. It is not asked again.</summary>
    public bool IsResident { get; set; }

    /// <summary>True if it has come at the limit of open files. It never becomes resident, because others need its descriptor.</summary>
    public bool IsSpare { get; init; }

    /// <summary>Null during the handshake.</summary>
    public ConnectionAccount? Account { get; set; }

    /// <summary>False if the server is full, and a call of this method would make the connection stay.</summary>
    public bool Allows(string method) => IsResident || admission.Allows(this, method);

    /// <summary>Closes the connection.</summary>
    public void Close() => close();

    public void Dispose() => admission.Release(this);
}
