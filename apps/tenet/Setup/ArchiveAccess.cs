using Tenet.App.Machines;
using Tenet.Archive;
using Tenet.Foundation.Files;
using Tenet.Foundation.Text;

namespace Tenet.App.Setup;

/// <summary>Finds a wrong address, mount or owner of the archive while a person is still watching.</summary>
internal static class ArchiveAccess
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan FirstBackupWait = TimeSpan.FromSeconds(10);

    /// <exception cref="IOException">This machine could not continue the archive.</exception>
    public static void Require(IArchiveStore? store, CancellationToken cancellation)
    {
        try
        {
            store?.List("", cancellation);
            if (store is DirectoryStore)
                ProbeDirectory(store.Place);
            else if (store is not null)
                ProbeBucket(store, cancellation);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            string advice = store is DirectoryStore
                ? "The member's user must own it, with the same user ID on all machines"
                : "Give the machine a role, or this command the variables AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_REGION";
            throw new IOException($"cannot use the archive: {failure.Message}. {advice}. Then repeat this command", failure);
        }
    }

    private static void ProbeBucket(IArchiveStore store, CancellationToken cancellation)
    {
        string probe = $"probe-{Guid.NewGuid():n}";
        store.Write(probe, static content => content.Write("Tenet can write here.\n"u8), cancellation);
        try
        {
            store.Delete(probe, cancellation);
        }
        catch (IOException)
        {
            // A bucket may forbid deletions.
        }
    }

    public static void ProbeDirectory(string directory)
    {
        string probe = Path.Combine(directory, $"probe-{Guid.NewGuid():n}.writing");
        OsFileSystem.Instance.Open(probe, FileOpenMode.CreateNew, FileAccess.ReadWrite).Dispose();
        OsFileSystem.Instance.DeleteFile(probe);
    }

    /// <summary>Waits a little for the first copy and its restore test, which <c>tenetctl backup status</c> needs.</summary>
    /// <returns>False if they are not there yet.</returns>
    public static async Task<bool> AwaitFirstBackupAsync(IArchiveStore store, ulong cluster)
    {
        using CancellationTokenSource deadline = new(FirstBackupWait);
        try
        {
            while (store.List($"{HexId.Text(cluster)}/proof/", deadline.Token).Count == 0)
                await Task.Delay(Pause, deadline.Token);
            return true;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or OperationCanceledException)
        {
            return false;
        }
    }

    /// <summary>An archive that a machine gets later must be its cluster's, or empty.</summary>
    /// <exception cref="IOException">It is not, or this machine could not continue it.</exception>
    public static async Task RequireOwnAsync(Machine machine, CancellationToken cancellation)
    {
        if (machine.Options.Archive is not { } store)
            return;
        Require(store, cancellation);
        ArchiveObjects archive = new(store);
        Timelines timelines = Timelines.Read(archive, cancellation);
        string cluster = HexId.Text(machine.Files.Mark?.ClusterId ?? throw new IOException("cannot tell this machine's cluster: run 'tenet join' again"));
        ArchiveReservation reservation = new(archive, timelines, cluster);
        if (timelines.Find(cluster) is not null || reservation.IsHeld(cancellation))
            return;
        string? obstacle = timelines.All is [.., var other] ? $"{store.Place} has the history of another cluster, {other.Cluster}" : await reservation.TakeAsync(cancellation);
        if (obstacle is not null)
            throw new IOException($"{obstacle}. Each cluster needs its own --backup-url, also one from --copy or --snapshot");
    }
}
