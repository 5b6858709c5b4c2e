#pragma warning disable RS0030 // The caller syncs: it goes on after a failed rename, but not after a failed sync.

namespace Tenet.Foundation.Files;

/// <summary>Replaces a file that is still open and mapped. Windows refuses a rename onto such a file, but lets it be moved.</summary>
internal static class FileReplacement
{
    private const string Aside = ".replaced";

    /// <summary>The caller syncs the directory. After a crash, <see cref="Recover"/> leaves the old file or the new one at the target.</summary>
    public static void Replace(IFileSystem files, string source, string target)
    {
        if (OperatingSystem.IsWindows())
            ReplaceInSteps(files, source, target);
        else
            files.Rename(source, target);
    }

    public static void ReplaceInSteps(IFileSystem files, string source, string target)
    {
        files.Rename(target, target + Aside);
        try
        {
            files.Rename(source, target);
        }
        finally
        {
            Recover(files, target);
        }
    }

    /// <summary>Undoes a replacement that has moved only the old file, and finishes one that has moved both.</summary>
    public static void Recover(IFileSystem files, string target)
    {
        if (!files.FileExists(target + Aside))
            return;
        if (!files.FileExists(target))
        {
            files.Rename(target + Aside, target);
            return;
        }

        // The old file keeps its name while readers have it open, and the next replacement needs that name.
        string leftover = Enumerable.Range(0, int.MaxValue).Select(number => $"{target}.tmp.old{number}").First(name => !files.FileExists(name));
        files.Rename(target + Aside, leftover);
        try
        {
            files.DeleteFile(leftover);
        }
        catch (UnauthorizedAccessException)
        {
            // It is still mapped. The next start deletes it with the other temporary files.
        }
    }
}
