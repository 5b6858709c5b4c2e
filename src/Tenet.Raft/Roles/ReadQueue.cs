using System.Buffers.Binary;
using Tenet.Raft.Quorum;
using Tenet.Raft.Tracking;

namespace Tenet.Raft.Roles;

/// <summary>
/// Read requests that wait until a quorum has confirmed the leader (docs/spec/consensus.md, 1.10). Requests are numbered within one leadership. A
/// heartbeat carries the number of the newest request, and a member that echoes it confirms all requests up to that one.
/// </summary>
internal sealed class ReadQueue
{
    private readonly Queue<(ReadIndexRequest Request, ulong Index)> _unconfirmed = new();
    private ulong _confirmed;

    private ulong Position => _confirmed + (ulong)_unconfirmed.Count;

    /// <summary>Queues a request that is to be answered with this index.</summary>
    public void Add(ReadIndexRequest request, ulong index) => _unconfirmed.Enqueue((request, index));

    /// <summary>The context for a heartbeat; empty if no request waits.</summary>
    public ReadOnlyMemory<byte> HeartbeatContext()
    {
        if (_unconfirmed.Count == 0)
            return default;
        byte[] context = new byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(context, Position);
        return context;
    }

    /// <summary>Records the leader's own confirmation of all requests.</summary>
    public void Acknowledge(Progress self) => self.ReadPosition = Position;

    /// <summary>Records that a member has echoed the context of a heartbeat. A context that this leader cannot have sent is ignored.</summary>
    public void Acknowledge(Progress member, ReadOnlySpan<byte> context)
    {
        if (context.Length < sizeof(ulong))
            return;
        ulong position = BinaryPrimitives.ReadUInt64LittleEndian(context);
        if (position <= Position)
            member.ReadPosition = Math.Max(member.ReadPosition, position);
    }

    /// <summary>Dequeues the oldest request if a quorum has confirmed it.</summary>
    public bool TryTakeConfirmed(JointVoters voters, ProgressMap members, out (ReadIndexRequest Request, ulong Index) read)
    {
        read = default;
        if (_unconfirmed.Count == 0 || voters.CommittedIndex(new ReadPositions(members)) <= _confirmed)
            return false;
        read = _unconfirmed.Dequeue();
        _confirmed++;
        return true;
    }
}
