using Tenet.Server.Healing;

namespace Tenet.Server.Features.Repair;

/// <summary>Finds damage in the database, gets a new one from a peer, and helps peers that heal.</summary>
internal static class RepairFeature
{
    public static void AddTo(MemberCore core)
    {
        HelpPeers(core);
        AddHealingTasks(core);
        LogFeed feed = new(core.Local, core.Environment.Files, core.Requests, core.Engine.Consensus);
        DamagedLeader leader = new(core.Local, core.State, core.Engine.Healing, core.Data.Members, core.Requests.Leadership, feed);
        core.Tasks.Checks.Repeat(leader.Chore, needsDatabase: false);
        string restoreAdvice = DamageReport.AdviceFor(core.Local.Options, core.Environment);
        core.Tasks.Checks.Add(new ScrubLoop(core.Local, core.Healing, core.Environment.Files, restoreAdvice, core.Data.Backend, () => core.Engine.Witnesses.HasOthers));
    }

    private static void HelpPeers(MemberCore core)
    {
        (MemberEngine engine, MemberEnvironment environment) = (core.Engine, core.Environment);
        DatabaseDonor donor = new(core.Local, core.State, core.Healing, core.Data, engine.Applying);
        ReplacementSponsor sponsor = new(core.Local, engine.Healing, environment.Peers, environment.Questions, engine.Witnesses, core.Data, core.Requests, core.ChangeMembersAsync);
        core.Hooks.SendDatabase = donor.Send;
        core.Hooks.ReplaceAsync = sponsor.ReplaceAsync;
    }

    private static void AddHealingTasks(MemberCore core)
    {
        (MemberEngine engine, MemberEnvironment environment, HealingLoop loop) = (core.Engine, core.Environment, core.Engine.HealingLoop);
        DatabaseFetch fetch = new(core.Local, engine.Healing, environment.Files, environment.Questions, engine.Witnesses, engine.PeerInbox);
        (string restore, string salvage) = (DamageReport.AdviceFor(environment), SalvageAdvice.For(core.Local.Options, environment));
        DatabaseRepair repair = new(
            core.Local, core.State, engine.Healing, environment.Files, environment.Peers, restore, salvage, engine.Copies, core.Data, core.Requests, fetch, loop.Progress);
        loop.Add(HealingRank.Database, repair);
        loop.Add(HealingRank.Alarm, new Accusation(core.Local, core.Healing.Database.ReportDamage, core.Data, engine.Witnesses, engine.Copies, core.Requests, loop.Progress));
        loop.Add(HealingRank.Routine, new Independence(core.Local, core.State, engine.Healing, engine.Witnesses));
    }
}
