using Tenet.Protocol.Tenetpb;
using Tenet.Server.Messages;
using Tenet.State.Members;

namespace Tenet.Server.Features.Pki;

/// <summary>A member that changes the record without a pause would win against each attempt of a slower member. This makes it wait for that member.</summary>
internal sealed class RecordTurns(LocalMember member, ClusterRecordStore record)
{
    /// <summary>A change that has lost counts as given up if no further attempt arrives in this time.</summary>
    public static readonly TimeSpan AttemptMax = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(10);

    /// <summary>Makes a change. If any change has lost meanwhile, it then waits until the record changes again.</summary>
    public async Task TakeAsync(Func<Task> change)
    {
        long dropped = record.DroppedChanges;
        await change();
        (ClusterRecord? last, TimeSpan end) = (record.Current, member.Now);
        while (ReferenceEquals(last, record.Current))
        {
            // The loser may have begun its next attempt before this change was applied. Then that attempt loses too, and only the one after it can win.
            if (record.DroppedChanges != dropped)
                (dropped, end) = (record.DroppedChanges, member.Now + AttemptMax);
            if (member.Now >= end)
                return;
            await Task.Delay(LookInterval, member.Clock);
        }
    }
}
