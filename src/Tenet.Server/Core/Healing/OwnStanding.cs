using Tenet.Server.Apply;
using Tenet.Server.Messages;
using Tenet.Server.Peers;
using Tenet.State.Members;

namespace Tenet.Server.Healing;

/// <summary>Tells peers about this member's data. Any thread.</summary>
internal sealed class OwnStanding(LocalMember member, EngineState state, HealingStatus healing, MemberData data, FeatureHooks hooks)
{
    /// <summary>Until the member has applied this again, its list may lack a name that it knew before its restart.</summary>
    private readonly ulong _committedAtStart = state.CommittedIndex;

    public PeerStanding For(HealingPeer? asker)
    {
        if (asker is not null)
            healing.Peers.Add(asker);
        return new PeerStanding
        {
            Kind = PeerKind.Tenet,
            MemberId = member.MemberId,
            ClusterId = member.ClusterId,

            // Read in this order: the members include what is applied, and the position includes every change in them.
            HasForgotten = healing.Log.IsMute || healing.Note is not null,
            AppliedIndex = state.AppliedIndex,
            Members = state.AppliedIndex >= _committedAtStart ? data.Members.Current.Members : [],
            Position = state.Position,
            Awaited = data.Members.Awaited,
            RecordVersion = ClusterRecordStore.FormatVersion,
            RecordRevision = data.Members.Record.Current?.Revision ?? 0,
            IsDefragmenting = hooks.ClaimsDefragmentation() || data.Backend.IsDefragmenting,
            Heals = member.Options.SelfHeal,
            IsDamaged = healing.Database.Damage is not null || !healing.Serves,
            IsStarting = healing.IsStarting,
            IsStalled = state.Fitness.Stall is { BlocksCalls: true },
            IsSending = data.Backend.SendsUnderWay > 0,
            Sent = state.Sent,
            DatabaseBytes = data.Backend.Size,
            IsStandby = member.Options.IsStandby && data.Members.Current.Find(member.MemberId) is not { IsLearner: false },
            Markers = state.History,
            History = healing.Lineage.History,
            IsIndependent = healing.Lineage.IsIndependent,
        };
    }
}
