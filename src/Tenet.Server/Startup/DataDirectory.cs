using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Server.Apply;
using Tenet.Wal;

namespace Tenet.Server.Startup;

/// <summary>The directories of a member: what must be there, and what must not (docs/spec/storage.md, 1.1).</summary>
internal static class DataDirectory
{
    private const string Probe = ".touch";

    /// <summary>Creates missing directories, checks that they are writable, and puts a log together that a crash has left in two places.</summary>
    /// <exception cref="MemberStartException">They are not writable, or the directory is not a member's data directory.</exception>
    public static void Prepare(MemberOptions options, MemberEnvironment environment)
    {
        try
        {
            DurableDirectory.Create(environment.Files, options.DataDirectory);
            CheckContent(options, environment);
            DurableDirectory.Create(environment.Files, options.SnapshotDirectory);
            DurableDirectory.Create(environment.Files, DurableName.ParentOf(options.EffectiveWalDirectory));
            ProbeWritable(environment.Files, options.DataDirectory);
            ProbeWritable(environment.Files, options.SnapshotDirectory);
            if (environment.Files.DirectoryExists(options.EffectiveWalDirectory))
                ProbeWritable(environment.Files, options.EffectiveWalDirectory);
            new LogDirectory(environment.Files, options.EffectiveWalDirectory).Recover();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new MemberStartException($"cannot access data directory: {failure.Message}", failure);
        }
    }

    /// <summary>Checks before a new member makes its log, which cannot go on without a second segment.</summary>
    /// <exception cref="IOException">It would refuse its first write.</exception>
    public static void RequireSpace(MemberOptions options, MemberEnvironment environment)
    {
        IFileSystem files = environment.Files;
        (string data, string log) = (options.SnapshotDirectory, options.EffectiveWalDirectory);
        log = files.DirectoryExists(log) ? log : DurableName.ParentOf(log);
        long logBytes = 2 * environment.WalSegmentBytes;

        // The size that is named leaves space for some data too.
        if (Shortage(DiskSpace.ReserveMin) is not null)
            throw new IOException($"a new member {Shortage(2 * DiskSpace.ReserveMin)}; delete other files, or enlarge the volume");

        // Volumes of the same size count as one.
        string? Shortage(long dataBytes) => files.SpaceOf(log)?.Size == files.SpaceOf(data)?.Size
            ? new CopySpace(files, data).Shortage(logBytes + dataBytes)
            : new CopySpace(files, log).Shortage(logBytes) ?? new CopySpace(files, data).Shortage(dataBytes);
    }

    private static void CheckContent(MemberOptions options, MemberEnvironment environment)
    {
        bool isMember = false;
        bool isProxy = false;
        foreach (string name in environment.Files.List(options.DataDirectory))
        {
            isMember |= name == "member";
            isProxy |= name == "proxy";
            if (name is not ("member" or "proxy" or Probe or LogDirectory.LostAndFound) && !DataFiles.IsExpected(name))
            {
                environment.Log.Warn(
                    "found invalid file under data directory",
                    new LogField("filename", name),
                    new LogField("data-dir", options.DataDirectory));
            }
        }

        if (isMember && isProxy)
            throw new MemberStartException("invalid datadir. Both member and proxy directories exist.");
        if (isProxy)
            throw new MemberStartException("unknown directory type: proxy");
    }

    private static void ProbeWritable(IFileSystem files, string directory)
    {
        string path = Path.Combine(directory, Probe);
        try
        {
            files.Open(path, FileOpenMode.OpenOrCreate, FileAccess.ReadWrite).Dispose();
            files.DeleteFile(path);
        }
        catch (IOException full) when (full.HResult == Posix.NoSpaceError)
        {
            // The directory is writable. A member on a full disk must start, so that it can be emptied.
        }
    }
}
