using Tenet.Protocol.Calls;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Server;
using Tenet.Server.Healing;
using Tenet.Server.Loops;
using Tenet.Simulation.Worlds;
using Tenet.State.Alarms;
using Member = Tenet.Server.Member;

namespace Tenet.Simulation.Planted;

/// <summary>A member that begins empty and hears from nobody takes that for a first start, and votes at once.</summary>
internal sealed class EmptyMemberVotes : PlantedBug
{
    public override void BeforeTurn(Member member, ITurn turn) => member.Engine.Healing.Log.ConfirmId();
}

/// <summary>A page that changes while its member runs is served, and gets a new checksum with the next write.</summary>
internal sealed class PagesTrustedAfterFirstRead : PlantedBug
{
    public override MemberEnvironment Decorate(MemberEnvironment environment) => environment with { Files = new ChecksumFilter(environment.Files) };
}

/// <summary>A database that was copied from another member counts as a second witness.</summary>
internal sealed class CopyIsAWitness : PlantedBug
{
    public override void AfterTurn(Member member, ITurn turn)
    {
        HealingStatus healing = member.Engine.Healing;
        if (healing.Lineage is { IsIndependent: false, ComparedAt: > 0 })
            healing.ChangeLineage(static lineage => lineage with { CopiedAt = 0 });
    }
}

/// <summary>A member that finds a damaged page stops without leave, and waits to be replaced.</summary>
internal sealed class DamagedMemberStops : PlantedBug
{
    public override void AfterTurn(Member member, ITurn turn)
    {
        // A timer runs as the member's own code, so its exception ends the process.
        if (member.Engine.Healing.Database.Damage is { } damage)
            _ = member.Engine.Local.Clock.CreateTimer(_ => throw new MemberStartException(damage) { HealsOnNextStart = true }, null, TimeSpan.Zero, Timeout.InfiniteTimeSpan);
    }
}

/// <summary>A member that an operator has removed is added again when it asks to be replaced.</summary>
internal sealed class RemovedMemberReturns : PlantedBug
{
    public override MemberEnvironment Decorate(MemberEnvironment environment)
    {
        ((SimPeerClient)environment.Peers.Client).OnUnknownMember = static (peer, lost) =>
            _ = peer.Cluster.MemberAdd(new MemberAddRequest { PeerURLs = { lost.PeerUrls } }, new OwnCall()).AsTask();
        return environment;
    }

    private sealed class OwnCall : CallContext
    {
        public override string Method => "/planted";

        public override string Peer => "@";

        public override string CommonName => "root";

        public override CancellationToken Cancellation => CancellationToken.None;

        public override string? RequestHeader(string name) => null;
    }
}

/// <summary>The member that a CORRUPT alarm names gets only hashes of another compaction, which it cannot compare, and does nothing.</summary>
internal sealed class AccusedCannotCompare : PlantedBug
{
    public override void BeforeTurn(Member member, ITurn turn)
    {
        bool isAccused = member.Engine.Data.Alarms.All.Contains(new Alarm(member.Peers.MemberId, AlarmType.Corrupt));
        ((SimPeerClient)member.Engine.Environment.Peers.Client).ChangeHash = isAccused ? static hash => hash with { CompactRevision = -2 } : null;
    }
}
