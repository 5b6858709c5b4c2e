using Tenet.Offline;
using Tenet.Server;

namespace Tenet.Utl.Doctor;

/// <summary>Texts that several checks of <c>doctor</c> share.</summary>
internal static class Advice
{
    public const string ReplaceMember =
        "In a cluster of three or more, start the member while the others run: it heals by itself. Otherwise, or if they are etcd, or with --self-heal=false, run 'member remove' and 'member add', and start it with an empty directory. Restore a single member from a snapshot.";

    public const string SetAside =
        "The member got its data from the others again. If this happens again, check the disk. Delete the directory when nobody needs it.";

    public const string InvalidRecord = "No version writes this. Replace the member, or restore it from a snapshot.";

    public const string UnknownFile = "a file that members do not use";

    public const string MoveFile = "It can be moved elsewhere.";

    /// <summary>A member that needs an operator may hold the last copy of some writes, so it must not get the usual advice to empty its directory.</summary>
    public static Finding InViewOf(DamageReport? healing, Finding finding) => healing?.State == HealingState.NeedsOperator
        ? finding with { Advice = finding.Advice.Replace(ReplaceMember, $"Follow the advice for {DataFiles.DamageReport}.", StringComparison.Ordinal) }
        : finding;

    /// <summary>Advice that needs a snapshot also says how to get one from this directory.</summary>
    public static Finding WithSalvage(DataDirectory directory, Finding finding)
    {
        if (!finding.Advice.EndsWith(ReplaceMember, StringComparison.Ordinal) && finding.Advice != InvalidRecord)
            return finding;
        string command = SalvageAdvice.Command(directory.Root, "salvaged.db", directory == DataDirectory.Of(directory.Root) ? null : directory.Wal);
        return finding with { Advice = $"{finding.Advice} If there is none, `{command}` makes one of what is readable." };
    }

    /// <summary>What the member last said that it waits for.</summary>
    public static string Healing(DamageReport report) => report.State == HealingState.NeedsOperator
        ? $"It says: {report.Next}."
        : (report.Next.Length > 0 ? $"It says: {report.Next}. " : "") + "Let it run while the others do. Each start examines the data again.";
}
