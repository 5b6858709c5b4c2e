using Tenet.Archive;
using Tenet.Foundation.Files;

namespace Tenet.App.Setup;

/// <summary>Finds a wrong address, mount or owner of the archive while a person is still watching.</summary>
internal static class ArchiveAccess
{
    /// <exception cref="IOException">This machine could not continue the archive.</exception>
    public static void Require(IArchiveStore? store, CancellationToken cancellation)
    {
        try
        {
            store?.List("", cancellation);
            if (store is not DirectoryStore)
                return;
            string probe = Path.Combine(store.Place, $"probe-{Guid.NewGuid():n}.writing");
            OsFileSystem.Instance.Open(probe, FileOpenMode.CreateNew, FileAccess.ReadWrite).Dispose();
            OsFileSystem.Instance.DeleteFile(probe);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            string advice = store is DirectoryStore
                ? "The member's user must own it, with the same user ID on all machines"
                : "Give the machine a role, or this command the variables AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_REGION";
            throw new IOException($"cannot use the archive: {failure.Message}. {advice}. Then repeat this command", failure);
        }
    }
}
