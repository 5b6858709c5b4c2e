using System.Globalization;
using Tenet.Foundation;
using Tenet.Foundation.Files;
using Tenet.Offline;
using Tenet.Raft;
using Tenet.Wal;

namespace Tenet.Utl.Doctor;

/// <summary>Checks the files beside the database: Raft snapshots, received databases, and leftovers of crashes.</summary>
internal sealed class SnapshotExamination(IFileSystem files, DataDirectory directory, LogFacts log, Findings findings, bool isInUse)
{
    private const string Check = "snapshots";
    private const string Extension = ".snap";
    private const string ImageExtension = ".snap.db";
    private const string TakeAnother = "Tenet and etcd 3.7 can start without it, etcd 3.5 and 3.6 cannot. A running member writes the next snapshot by itself.";

    private bool _foundStart;

    /// <summary>The snapshot at which the log starts; null if it cannot be read.</summary>
    public Snapshot? Start { get; private set; }

    public void Run()
    {
        foreach (string name in files.List(directory.Snapshots))
        {
            string path = Path.Combine(directory.Snapshots, name);
            if (name.EndsWith(ImageExtension, StringComparison.Ordinal))
                CheckReceivedDatabase(name, path);
            else if (name.EndsWith(Extension, StringComparison.Ordinal))
                Read(name, path);
            else if (name.EndsWith(".broken", StringComparison.Ordinal))
                findings.Notice(Check, path, "a snapshot that an earlier start could not read", "Safe to delete.");
            else if (SnapshotFiles.IsLeftover(name))
                CheckLeftover(path);
            else if (name != "db")
                findings.Notice(Check, path, Advice.UnknownFile, Advice.MoveFile);
        }

        if (log.Start.Index > 0 && !_foundStart)
        {
            findings.Warning(
                Check,
                Path.Combine(directory.Snapshots, NameOf(log.Start.Term, log.Start.Index)),
                $"the log refers to the snapshot at index {log.Start.Index}, term {log.Start.Term}, but its file is missing",
                TakeAnother);
        }
    }

    private void CheckLeftover(string path)
    {
        if (!isInUse)
            findings.Notice(Check, path, "left by an interrupted transfer or defragmentation", "Nothing to do: the next start removes it.");
    }

    private void CheckReceivedDatabase(string name, string path)
    {
        // The check of the database reports whether one of them is needed.
        if (!ulong.TryParse(name.AsSpan(0, name.Length - ImageExtension.Length), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong index))
            findings.Notice(Check, path, "a received database without a snapshot index in its name", Advice.MoveFile);
        else if (index != log.Start.Index && !isInUse)
            findings.Notice(Check, path, $"a database at index {index} that a leader sent and that was not installed", "Safe to delete. A running member deletes it after later snapshots.");
    }

    private void Read(string name, string path)
    {
        bool isStart = name == NameOf(log.Start.Term, log.Start.Index);
        _foundStart |= isStart;
        Snapshot snapshot;
        try
        {
            snapshot = SnapshotFiles.Read(files, path);
        }
        catch (CorruptionException damage)
        {
            if (isStart)
                findings.Error(Check, damage, TakeAnother);
            else
                findings.Warning(Check, damage.File, $"expected {damage.Expected}, found {damage.Found}", "Safe to delete: no start needs this file.", damage.Offset);
            return;
        }

        if (name != NameOf(snapshot.Term, snapshot.Index))
        {
            findings.Error(
                Check, path, $"it contains the snapshot at index {snapshot.Index}, term {snapshot.Term}, but has another name", $"Rename it to {NameOf(snapshot.Term, snapshot.Index)}.", 0);
        }
        else if (isStart)
        {
            Start = snapshot;
            if (log.Start.ConfState is { } recorded && !recorded.Equals(snapshot.ConfState) && !SameMembers(recorded, snapshot.ConfState))
                findings.Error(Check, path, $"its members are {snapshot.ConfState}, but the log records {recorded} for this snapshot", "The two must agree. " + Advice.ReplaceMember, 0);
        }
        else if (snapshot.Index > log.Start.Index && !isInUse)
        {
            findings.Notice(
                Check, path, $"a snapshot at index {snapshot.Index}, later than the last one recorded in the log", "Nothing to do: a crash can cause this, and the next start ignores the file.");
        }
    }

    /// <summary>Compares the members only, because not all versions store the auto-leave flag.</summary>
    private static bool SameMembers(ConfState left, ConfState right) =>
        new ConfState(left.Voters, left.Learners, left.VotersOutgoing, left.LearnersNext)
            .Equals(new ConfState(right.Voters, right.Learners, right.VotersOutgoing, right.LearnersNext));

    private static string NameOf(ulong term, ulong index) => $"{term:x16}-{index:x16}{Extension}";
}
