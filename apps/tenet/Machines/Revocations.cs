using Tenet.Protocol.Tenetpb;
using Tenet.Server.Features.Pki;
using Tenet.State.Members;

namespace Tenet.App.Machines;

/// <summary>
/// What this machine refuses: all that its newest record revokes, and the machines whose removal its member has applied. The record can drop a removed
/// leader only after the election. Any thread.
/// </summary>
/// <param name="removedIn">Finds the machines of a record whose members are gone.</param>
/// <param name="clock">Measures <see cref="AheadMax"/>.</param>
internal sealed class Revocations(Func<ClusterRecord, RecordedMachine[]> removedIn, TimeProvider clock)
{
    /// <summary>How long a removal counts without the record. A member may have missed that the machine was added again, and that machine may lead now.</summary>
    public static readonly TimeSpan AheadMax = TimeSpan.FromSeconds(30);

    private readonly Lock _lock = new();
    private ClusterRecord? _record;
    private RevokedCertificates? _revoked;
    private RecordedMachine[] _removed = [];
    private long? _aheadSince;

    /// <summary>An older record changes nothing, as while the member restarts to heal. The result is the same object until something changes.</summary>
    public RevokedCertificates? With(ClusterRecord? present)
    {
        lock (_lock)
        {
            if (ClusterRecordStore.Newer(_record, present) is not { } newest)
                return null;
            RecordedMachine[] removed = removedIn(newest);
            if (newest.Revision != _record?.Revision || !removed.SequenceEqual(_removed))
                Enforce(newest, removed);
            else if (_aheadSince is { } since && clock.GetElapsedTime(since) > AheadMax)
                Enforce(newest, []);
            (_record, _removed) = (newest, removed);
            return _revoked;
        }
    }

    private void Enforce(ClusterRecord record, RecordedMachine[] removed)
    {
        _aheadSince = removed.Length == 0 ? null : clock.GetTimestamp();
        _revoked = new RevokedCertificates(removed.Length == 0 ? record : Without(record, removed), _revoked);
    }

    private ClusterRecord Without(ClusterRecord record, RecordedMachine[] removed)
    {
        ClusterRecord next = record.Clone();
        MachineKeys.Note(next, clock.GetUtcNow());
        next.Machines.Drop(removed.Contains);
        MachineKeys.Note(next, clock.GetUtcNow());
        return next;
    }
}
