using System.Globalization;
using Tenet.Bolt;
using Tenet.CommandLine;
using Tenet.Foundation.Files;
using Tenet.Offline;

namespace Tenet.Utl.BoltCommands;

/// <summary>Copies a database file without its free pages. The original is not changed.</summary>
internal sealed class BoltCompactionCommand(IFileSystem files, OutputWriter output, TimeSpan? lockTimeout)
{
    public void Run(string source, string target, long bytesPerTransaction, bool noSync)
    {
        if (target.Length == 0)
            throw new OfflineException("output file required");
        using BoltDatabase from = BoltFileSource.Open(files, source, lockTimeout);
        using BoltReadTransaction view = from.BeginRead();
        CopySpace space = CopySpace.Beside(files, target);
        if (space.Shortage(view.Size) is not null)
            space.Require(CopySizes.OfRecords(view.Root));
        using (BoltDatabase to = BoltDatabase.Open(files, target, new BoltOptions { NoSync = noSync, LockTimeout = lockTimeout, PageSize = from.PageSize, NoFreelistSync = false }))
        {
            BoltCopy copy = new(view, to);
            while (copy.Step(int.MaxValue, bytesPerTransaction > 0 ? bytesPerTransaction : long.MaxValue))
                space.Take(Math.Clamp(bytesPerTransaction, 0, CopySpace.LeastReserve));
        }

        long before = Length(source);
        long after = Length(target);
        output.Line(string.Create(CultureInfo.InvariantCulture, $"{before} -> {after} bytes (gain={(double)before / after:0.00}x)"));
    }

    private long Length(string path)
    {
        using IFile file = files.Open(path, FileOpenMode.Existing, FileAccess.Read);
        return file.Length;
    }
}
