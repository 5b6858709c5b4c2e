using Tenet.App.Machines;
using Tenet.Archive;
using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Text;

namespace Tenet.App.Setup;

/// <summary>Finds a wrong address, mount or owner of the archive before anything is changed. Whether the service can write there, only it can say.</summary>
internal static class ArchiveAccess
{
    /// <summary>A bucket that forbids all deletions is not written. An immutable container shows only at a real object that it is one, and keeps that.</summary>
    public static ArchiveFacts Examine(IArchiveStore store, Timelines seen, CancellationToken cancellation)
    {
        bool mayDelete = store is DirectoryStore || WrittenPaths.Try(() => store.Delete(NewProbe(), cancellation));
        (bool hasDeleted, string? failure) = mayDelete ? Probe(store, cancellation) : (false, null);
        return new((seen.Newest() ?? (seen.All is [.., var last] ? last : null))?.Cluster, AllowsDeletions: hasDeleted || failure is not null, failure);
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
        else if (Probe(store, cancellation).Failure is { } failure)
            throw new Refusal.ArchiveUnusable(failure).ToException();
        return isNew ? () => archive.Release(holder => holder == HexId.Text(cluster)) : null;
    }

    public static string Explain(IArchiveStore store, Exception failure) => failure.Message.TrimEnd('.') + store switch
    {
        DirectoryStore => ". The member's user must own it, with the same user ID on all machines",
        S3Store => ". Give the machine a role, or this command the variables AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_REGION",

        // Azure's store has said what to do.
        _ => "",
    };

    public static void ProbeDirectory(string directory)
    {
        string probe = Path.Combine(directory, $"{NewProbe()}.writing");
        OsFileSystem.Instance.Open(probe, FileOpenMode.CreateNew, FileAccess.ReadWrite).Dispose();
        OsFileSystem.Instance.DeleteFile(probe);
    }

    private static string NewProbe() => $"probe-{Guid.NewGuid():n}";

    /// <summary>Writes an object, and deletes it if it may.</summary>
    private static (bool HasDeleted, string? Failure) Probe(IArchiveStore store, CancellationToken cancellation)
    {
        string probe = NewProbe();
        try
        {
            if (store is DirectoryStore)
            {
                ProbeDirectory(store.Place);
                return (true, null);
            }

            store.Write(probe, static content => content.Write("Tenet can write here.\n"u8), cancellation);
            return (WrittenPaths.Try(() => store.Delete(probe, CancellationToken.None)), null);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return (false, Explain(store, failure));
        }
    }
}
