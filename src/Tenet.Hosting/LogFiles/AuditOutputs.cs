using Tenet.Foundation.Files;
using Tenet.Foundation.Guests;
using Tenet.Server.Features.Audit;

namespace Tenet.Hosting.LogFiles;

/// <summary>The places that the audit log is written to.</summary>
internal static class AuditOutputs
{
    private const int NoSpace = 28;
    private const int DiskFullOnWindows = unchecked((int)0x80070070);

    /// <summary>A disk that does not answer must not keep the member from starting.</summary>
    private static readonly TimeSpan OpenTimeMax = TimeSpan.FromSeconds(2);

    /// <summary>Standard output.</summary>
    /// <exception cref="IOException">It is closed.</exception>
    public static OpenAuditOutput OpenStandard(string setting)
    {
        Stream output = StandardStream.OpenOutput() ?? throw new IOException($"{setting}: standard output is closed; name a file");
        return new(lines => WriteToPipe(output, lines), output.Dispose);
    }

    /// <summary>
    /// A file is opened for each write. So lines always go to the end of the file that has the name, also after somebody has moved, emptied or deleted
    /// it. A pipe stays open, or its reader would see an end.
    /// </summary>
    /// <exception cref="IOException">The path cannot be used. A full disk is no such case.</exception>
    public static OpenAuditOutput OpenFile(string setting, string path, LogRotation rotation)
    {
        Task<RotatingFile?> first = Task.Factory.StartNew(() => OpenFirst(path, rotation), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        Task.WaitAny([first], OpenTimeMax);
        if (first.Exception?.InnerException is { } problem)
            throw new IOException($"{setting}: cannot open \"{path}\": {problem.Message}", problem);
        return new(Write, Close);

        // A pipe opens only when it has a reader, which may be after the stop.
        void Close() => _ = first.ContinueWith(
            static opened => opened.Result?.Dispose(),
            CancellationToken.None,
            TaskContinuationOptions.OnlyOnRanToCompletion | TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default);

        void Write(ReadOnlySpan<byte> lines)
        {
            Task.WaitAny(first);
            if (first is { IsCompletedSuccessfully: true, Result: { } pipe })
            {
                WriteToPipe(pipe, lines);
                return;
            }

            using RotatingFile file = new(path, rotation, TimeProvider.System) { IsDurable = true };
            file.Write(lines);
        }
    }

    /// <returns>The pipe; null for a file.</returns>
    private static RotatingFile? OpenFirst(string path, LogRotation rotation)
    {
        try
        {
            RotatingFile opened = new(path, rotation, TimeProvider.System);
            if (!opened.IsFile)
                return opened;
            using (opened)
            {
                // A power failure may have cut the last line. The next must not be joined to it.
                if (opened.Length > 0 && !EndsWithLine(path))
                    opened.Write("\n"u8);
            }
        }
        catch (IOException full) when (full.HResult is NoSpace or DiskFullOnWindows || full.HResult == UnixNumbers.Known?.QuotaExceeded)
        {
            // The first write reports it.
        }

        return null;
    }

    private static bool EndsWithLine(string path)
    {
        try
        {
#pragma warning disable RS0030 // It only reads.
            using FileStream file = new(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
#pragma warning restore RS0030
            file.Seek(-1, SeekOrigin.End);
            return file.ReadByte() == '\n';
        }
        catch (UnauthorizedAccessException)
        {
            // The member may only write it.
            return true;
        }
    }

    private static void WriteToPipe(Stream pipe, ReadOnlySpan<byte> lines)
    {
        while (!lines.IsEmpty)
        {
            int fitting = lines[..Math.Min(lines.Length, StandardStream.AtomicBytes)].LastIndexOf((byte)'\n');
            int length = 1 + (fitting >= 0 ? fitting : lines.IndexOf((byte)'\n'));
            pipe.Write(lines[..length]);
            lines = lines[length..];
        }
    }
}
