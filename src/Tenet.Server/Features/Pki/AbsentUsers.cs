using Tenet.Protocol.Tenetpb;
using Tenet.State.Auth;

namespace Tenet.Server.Features.Pki;

/// <summary>
/// The users that have files, and that a restore has removed. Their entries wait outside the lists that members enforce. So every version refuses the
/// files meanwhile, and none takes the user for a deleted one.
/// </summary>
internal static class AbsentUsers
{
    public static IEnumerable<string> In(ClusterRecord record) => record.AbsentCas.SelectMany(static ca => ca.Users);

    /// <summary>
    /// A machine that has restored an earlier snapshot has the higher revision, but a later snapshot knows more about the users. Its entries count if
    /// the machine's cluster has issued and revoked nothing, so no revocation is lost.
    /// </summary>
    public static ClusterRecord WithLaterUsers(ClusterRecord newest, ClusterRecord? restored)
    {
        if (restored is null || restored.Stamp <= newest.Stamp || !restored.TrustedCas().Select(static ca => ca.Pin).SequenceEqual(newest.TrustedCas().Select(static ca => ca.Pin)))
            return newest;
        int shared = restored.Successions.Count;
        if (!newest.Successions.Take(shared).SequenceEqual(restored.Successions) || newest.Successions.ElementAtOrDefault(shared)?.Stamp != newest.Stamp)
            return newest;
        (ClusterRecord merged, ClusterRecord later) = (newest.Clone(), restored.Clone());
        UserCertificates.Unlist(merged, static _ => true);
        foreach ((RecordedCa ca, RecordedCa same) in merged.TrustedCas().Zip(later.TrustedCas()))
            ca.MergeFrom(same.DropUsers(static _ => true));
        merged.MergeFrom(new ClusterRecord
        {
            Stamp = later.Stamp,
            HasForgottenUsers = later.HasForgottenUsers,
            Holders = { later.Holders },
            AbsentCas = { later.AbsentCas },
            AbsentHolders = { later.AbsentHolders },
        });
        return merged;
    }

    /// <summary>For a restore, whose users are not known yet. <see cref="Settle"/> sets aside those that it lacks.</summary>
    public static void Recall(ClusterRecord record)
    {
        // An older member may have issued or revoked for a namesake.
        HashSet<string> present = [.. UserCertificates.Users(record), .. record.Holders.Select(static holder => holder.User)];
        Drop(record, present.Contains);
        foreach (RecordedCa absent in record.AbsentCas)
            record.TrustedCas().FirstOrDefault(ca => ca.Pin == absent.Pin)?.MergeFrom(absent);
        record.Holders.AddRange(record.AbsentHolders);
        record.AbsentCas.Clear();
        record.AbsentHolders.Clear();
        record.IsJustRestored = UserCertificates.Users(record).Any();
    }

    /// <summary>Only the first call after a restore sets users aside. A user that is missing later was deleted, and one that appears later is a namesake.</summary>
    public static void Settle(ClusterRecord record, Func<string, bool> exists)
    {
        if (record.IsJustRestored)
            SetAside(record, [.. UserCertificates.Users(record).Where(user => user != AuthView.Root && !exists(user))]);
        record.IsJustRestored = false;
        record.AbsentCas.Drop(absent => record.TrustedCas().All(ca => ca.Pin != absent.Pin));
        HashSet<string> waiting = [.. In(record).Where(user => !exists(user))];
        Drop(record, user => !waiting.Contains(user));
    }

    /// <summary>Ends these users' files for good.</summary>
    public static void Drop(ClusterRecord record, Func<string, bool> isOver)
    {
        foreach (RecordedCa absent in record.AbsentCas)
            absent.DropUsers(isOver);
        record.AbsentCas.Drop(static absent => absent.Users.Count == 0);
        record.AbsentHolders.Drop(holder => isOver(holder.User));
    }

    private static void SetAside(ClusterRecord record, HashSet<string> users)
    {
        record.AbsentCas.AddRange(record.TrustedCas().Select(ca => ca.DropUsers(users.Contains)));
        record.AbsentHolders.AddRange(record.Holders.Drop(holder => users.Contains(holder.User)));
    }
}
