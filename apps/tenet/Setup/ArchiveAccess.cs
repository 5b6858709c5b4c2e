using Tenet.App.Machines;
using Tenet.Archive;
using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Text;

namespace Tenet.App.Setup;

/// <summary>Finds a wrong address, mount or owner of the archive before anything is changed. Whether the service can write there, only it can say.</summary>
internal static class ArchiveAccess
{
    /// <summary>Leaves nothing in the archive. So a bucket that forbids deletions is not written.</summary>
    public static ArchiveFacts Examine(IArchiveStore store, Timelines seen, CancellationToken cancellation)
    {
        bool allowsDeletions = AllowsDeletions(store, cancellation);
        return new((seen.Newest() ?? (seen.All is [.., var last] ? last : null))?.Cluster, allowsDeletions, allowsDeletions ? WriteFailure(store, cancellation) : null);
    }

    /// <summary>Checks that a machine can write to its archive, if it has one.</summary>
    /// <param name="machine">The machine.</param>
    /// <param name="mustBeOwn">True if the operator has named it. It must be its cluster's then, or empty.</param>
    /// <param name="takesArchive">True to get past the reservations of other commands.</param>
    /// <param name="cancellation">Ends the checks.</param>
    /// <returns>What takes back the reservation that this call has made; null if it has made none.</returns>
    public static async Task<Action?> RequireAsync(Machine machine, bool mustBeOwn, bool takesArchive, CancellationToken cancellation)
    {
        if (machine.Options.Archive is not { } store)
            return null;
        ArchiveHandover archive = ArchiveHandover.Read(store, NoLog.Instance, cancellation);
        ulong cluster = machine.Files.Mark?.ClusterId ?? throw new IOException("cannot tell this machine's cluster: run 'tenet join' again");
        bool isNew = mustBeOwn && archive.Seen.Find(HexId.Text(cluster)) is null && !archive.ReservationOf(cluster).IsHeld(cancellation);
        if (isNew && archive.Seen.All is [.., var other])
            throw new Refusal.NeedsEmptyArchive(other.Cluster).ToException();
        if (isNew)
            await archive.ReserveAsync(cluster, _ => takesArchive, cancellation);
        else if (WriteFailure(store, cancellation) is { } failure)
            throw new Refusal.ArchiveUnusable(failure).ToException();
        return isNew ? () => archive.Release(holder => holder == HexId.Text(cluster)) : null;
    }

    public static string Explain(IArchiveStore store, Exception failure) => $"{failure.Message.TrimEnd('.')}. " + (store is DirectoryStore
        ? "The member's user must own it, with the same user ID on all machines"
        : "Give the machine a role, or this command the variables AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_REGION");

    private static bool AllowsDeletions(IArchiveStore store, CancellationToken cancellation) =>
        store is DirectoryStore || WrittenPaths.Try(() => store.Delete($"probe-{Guid.NewGuid():n}", cancellation));

    private static string? WriteFailure(IArchiveStore store, CancellationToken cancellation)
    {
        string probe = $"probe-{Guid.NewGuid():n}";
        try
        {
            if (store is DirectoryStore)
            {
                ProbeDirectory(store.Place);
                return null;
            }

            store.Write(probe, static content => content.Write("Tenet can write here.\n"u8), cancellation);
            WrittenPaths.Try(() => store.Delete(probe, CancellationToken.None));
            return null;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return Explain(store, failure);
        }
    }

    public static void ProbeDirectory(string directory)
    {
        string probe = Path.Combine(directory, $"probe-{Guid.NewGuid():n}.writing");
        OsFileSystem.Instance.Open(probe, FileOpenMode.CreateNew, FileAccess.ReadWrite).Dispose();
        OsFileSystem.Instance.DeleteFile(probe);
    }
}
