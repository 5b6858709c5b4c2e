using Tenet.Protocol.Etcdserverpb;
using Tenet.Server.Loops;
using Tenet.Server.Messages;
using Member = Tenet.Server.Member;

namespace Tenet.Simulation.Planted;

/// <summary>A leader that was deposed goes on counting, and revokes what its successor has renewed since.</summary>
internal sealed class LeaseRevokedByDeposedLeader : PlantedBug
{
    private readonly SortedDictionary<long, TimeSpan> _counted = [];

    public override void AfterTurn(Member member, ITurn turn)
    {
        LocalMember local = member.Engine.Local;
        if (turn.Name != "leases")
            return;
        if (member.Engine.State.IsLeader)
        {
            _counted.Clear();
            foreach (long id in member.Engine.Data.Lessor.Ids())
            {
                if (member.Engine.Data.Lessor.TimeToLive(id, withKeys: false, local.Now) is { Counted: true } lease)
                    _counted[id] = local.Now + TimeSpan.FromSeconds(lease.RemainingSeconds + 1);
            }

            return;
        }

        foreach (long id in _counted.Keys.ToArray())
        {
            if (_counted[id] > local.Now || member.Engine.State.Lead == 0)
                continue;
            _counted.Remove(id);
            member.Engine.Requests.Proposals.Submit(new InternalRaftRequest { LeaseRevoke = new LeaseRevokeRequest { ID = id } }, null);
        }
    }
}
