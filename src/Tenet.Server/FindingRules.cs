using Tenet.Server.Apply;
using Tenet.Server.Findings;
using Tenet.Server.Messages;

namespace Tenet.Server;

/// <summary>Lists the features that have findings.</summary>
internal static class FindingRules
{
    public static IFindingRules[] Of(MemberEngine engine)
    {
        (LocalMember member, EngineState state, MemberData data) = (engine.Local, engine.State, engine.Data);
        return
        [
            new ConsensusRules(member, state, engine.Environment.Peers, data.Members),
            new HealingRules(member.Options, state, engine.Healing, engine.Healing.Peers, engine.Votes, engine.Copies, data),
            new StandbyRules(member.Options.Name, state, engine.Tasks.Standby),
            new SpaceRules(member, data, engine.Space, engine.Tasks.Growth, engine.Applying),
            new DiskRules(member.Options, engine.Environment),
            new PrefixRules(member, data.Store, engine.Requests.Prefixes),
            new MemoryRules(member, engine.Usage, engine.Requests),
            new CallerRules(member, engine.Usage.Report),
            new AuditRules(member, engine.Environment.Audit),
            new ArchiveRules(member, state, engine.Tasks.Archive?.Status),
            new PkiRules(engine.Environment, data),
        ];
    }
}
