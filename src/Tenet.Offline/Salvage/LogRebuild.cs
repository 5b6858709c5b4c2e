using Tenet.Bolt.Inspection;
using Tenet.Foundation;
using Tenet.Foundation.Files;
using Tenet.Offline.Snapshots;
using Tenet.Server.Apply;
using Tenet.State.Apply;
using Tenet.State.Backends;
using Tenet.State.Mvcc;

namespace Tenet.Offline.Salvage;

/// <summary>Makes the database again from a log that still has the cluster's first entry.</summary>
internal static class LogRebuild
{
    /// <returns>False if the log is not whole, or does not lead to the records that are readable. No file is left then.</returns>
    public static bool TryRun(IFileSystem files, MemberLog whole, EntryId applied, FoundHistory history, string path)
    {
        if (whole.Problem is not null || whole.BeginsWithRestore)
            return false;
        if (TryApply(files, whole, applied, path) && Agrees(files, history, path))
            return true;
        files.DeleteFile(path);
        return false;
    }

    private static bool TryApply(IFileSystem files, MemberLog whole, EntryId applied, string path)
    {
        try
        {
            return EntryReplay.ApplyLog(files, path, whole.Entries, (entry, cluster) => entry.Index <= applied.Index || whole.IsCommitted(entry, cluster)).Index > 0;
        }
        catch (UnsupportedEntryException)
        {
            return false;
        }
    }

    /// <summary>The replay has removed no record. Damage can change a few that have no checksum, but another history differs up to its end.</summary>
    private static bool Agrees(IFileSystem files, FoundHistory history, string path)
    {
        using Backend rebuilt = Backend.Open(files, path, new BackendOptions { ReadOnly = true });
        using BackendRead read = rebuilt.OpenRead();
        Span<byte> key = stackalloc byte[Revision.TombstoneKeyLength];
        (long lead, bool isSame) = (0, true);
        foreach (FoundRecord record in history.Records.Where(static record => record is { Trust: not Trust.Damaged, IsStray: false }))
        {
            isSame = read.TryGet(Bucket.Key, key[..record.Row.Key.Write(key)], out ReadOnlySpan<byte> value) && RecordRow.Of(record.Row.Key, value) == record.Row;
            if (!isSame && record.Trust == Trust.Sound)
                return false;
            lead += isSame ? 1 : -1;
        }

        return isSame && lead >= 0;
    }
}
