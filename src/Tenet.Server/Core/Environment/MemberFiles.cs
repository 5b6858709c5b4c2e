using Tenet.Foundation.Files;
using Tenet.Wal;

namespace Tenet.Server;

/// <summary>
/// Moves the directory <c>member</c> as a whole (docs/spec/storage.md, 1.3). That is one renaming, unless <c>member/wal</c> is the operator's: a mount
/// point, a link, or the <c>--wal-dir</c>. A renaming would take that along, so the other entries move one by one, and the database moves last.
/// </summary>
/// <param name="files">The file system.</param>
/// <param name="member">The directory <c>member</c>.</param>
/// <param name="walDirectory">The <c>--wal-dir</c>, if there is one.</param>
internal sealed class MemberFiles(IFileSystem files, string member, string? walDirectory)
{
    public const string Log = "wal";
    public const string Snapshots = "snap";

    public MemberFiles(IFileSystem files, MemberOptions options)
        : this(files, options.MemberDirectory, options.WalDirectory)
    {
    }

    /// <summary>The log, if it does not move with <c>member</c>. The caller moves it: away before the database, and into place before the database.</summary>
    public LogDirectory? SeparateLog => walDirectory is not null || IsPinned ? new(files, walDirectory ?? In(Log)) : null;

    /// <summary>True if <c>member</c> has to stay, because the directory of the log in it does.</summary>
    public bool IsPinned => walDirectory is null
        ? files.IsMountPoint(In(Log)) || files.IsLink(In(Log))
        : Path.GetRelativePath(In(Log), walDirectory) is "." or "./";

    /// <summary>The paths of all that is there, except a <see cref="SeparateLog"/>.</summary>
    public IEnumerable<string> Paths => IsPinned || files.IsMountPoint(member) ? NamesIn(member).Select(In) : [member];

    /// <summary>True if a start is a restart. The log's directory alone does not show that, because it may be a mount point.</summary>
    /// <remarks>A directory that cannot be read counts as a log. The start reports it.</remarks>
    public static bool HasLog(IFileSystem files, MemberOptions options)
    {
        try
        {
            return WriteAheadLog.Exists(files, options.EffectiveWalDirectory);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return true;
        }
    }

    /// <summary>Moves it into another directory, which must not exist unless <c>member</c> <see cref="IsPinned"/>.</summary>
    /// <param name="to">The other directory.</param>
    /// <param name="staying">An entry that stays if <c>member</c> does.</param>
    public void SetAside(string to, string? staying = null)
    {
        if (!IsPinned)
        {
            DurableName.Rename(files, member, to);
            return;
        }

        DurableDirectory.Create(files, to);
        foreach (string name in NamesIn(member).Where(name => name != staying))
            DurableName.Rename(files, In(name), Path.Combine(to, name));
    }

    /// <summary>Replaces it by one that was built on the same file system. That one stays whole until its database is in place, so the call can be repeated.</summary>
    public void ReplaceBy(string built)
    {
        foreach (string path in Paths)
        {
            files.DeleteDirectory(path);
            files.DeleteFile(path);
        }

        if (!IsPinned)
        {
            DurableName.Rename(files, built, member);
            return;
        }

        foreach (string name in NamesIn(built).Where(static name => name != Snapshots))
            WholeFile.Write(files, In(name), WholeFile.Read(files, Path.Combine(built, name))!);
        DurableName.Rename(files, Path.Combine(built, Snapshots), In(Snapshots));
        files.DeleteDirectory(built);
    }

    private IEnumerable<string> NamesIn(string directory) => files.DirectoryExists(directory)
        ? files.List(directory).Where(name => name != LogDirectory.LostAndFound && (name != Log || !IsPinned)).OrderBy(static name => name == Snapshots)
        : [];

    private string In(string name) => Path.Combine(member, name);
}
