using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Findings;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Apply;
using Tenet.Server.Healing;
using Tenet.Server.Messages;
using Tenet.Server.Peers;

namespace Tenet.Server.Findings;

/// <summary>Damaged, lost and forked data, here and at the peers.</summary>
internal sealed class HealingRules(MemberOptions options, IEngineView state, IHealing healing, HealingPeers peers, VoteRule votes, DamagedCopies copies, MemberData data)
    : IFindingRules
{
    /// <summary>Every first start confirms its ID.</summary>
    private static readonly TimeSpan ConfirmationMax = TimeSpan.FromMinutes(1);

    public IEnumerable<Symptom> Look()
    {
        if (data.Alarms.IsRaised(AlarmType.Corrupt))
            yield return new(CommonFindings.Corrupt()) { IsPublic = true };
        if (healing.Step is { State: not HealingState.Healthy } own)
            yield return Heals(options.Name, own.State, own.Next);
        if (healing.Database.HasUnhealedDamage)
            yield return new(Unhealed()) { IsPublic = true };
        foreach (HealingPeer peer in peers.All)
            yield return Heals(peer.Name, peer.State, next: "");
        if (votes.StatusLine() is { } line)
            yield return new(WithholdsVote(line)) { IsPublic = true };
        if (copies.CountAtStart > 0)
            yield return new(WasDamaged()) { IsPublic = true };
        if (state.Forks.IsOutnumbered)
            yield return new(Outnumbered());
        else if (state.Forks.Lines is [_, ..] forks)
            yield return new(Forked(forks).OfCluster()) { IsPublic = true };
    }

    private static Symptom Heals(string name, HealingState step, string next) =>
        new(CommonFindings.Healing(name, next.Length > 0 ? $"{step.Name()}: {next}" : step.Name()))
        {
            IsPublic = true,
            MinDuration = step == HealingState.ConfirmingId ? ConfirmationMax : TimeSpan.Zero,
        };

    private static Finding Forked(IEnumerable<string> lines) => Finding.Of(
        "peer-forked", Levels.Critical, "A member has another history",
        string.Join(' ', lines.Select(Phrases.Sentence)),
        "Keep that member's data until you have chosen, and do what its log says.");

    private Finding Unhealed() => Finding.Of(
        "database-damaged", Levels.Critical, $"The database of {options.Name} is damaged",
        "It runs with `--self-heal=false`, so calls that need the damaged data fail there. Its log names the damage.",
        "If other members run, restart it without that flag, and it heals when it meets the damage again. Otherwise restore a backup.",
        options.Name);

    private Finding WithholdsVote(string line) => Finding.Of(
        "vote-withheld", Levels.Critical, $"{options.Name} withholds its vote", Phrases.Sentence(line), "If no leader is elected within seconds, do as this says.", options.Name);

    private Finding Outnumbered() => Finding.Of(
        "forked", Levels.Critical, $"{options.Name} has another history, and refuses clients",
        Phrases.Sentence(History.ForkAdvice(options)),
        "Choose one of these two ways. Nothing merges the histories.",
        options.Name);

    private Finding WasDamaged() => Finding.Of(
        "data-was-damaged", Levels.Warning, "Data was damaged",
        "The member has set its earlier data aside, because that was damaged or did not fit the cluster. Its log says which.",
        "If the data was damaged, check the disk. Then delete `member.damaged-*` in the data directory, and restart the member.",
        options.Name);
}
