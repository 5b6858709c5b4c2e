using Tenet.Foundation.Files;
using Tenet.Foundation.Text;
using Tenet.Server.Apply;

namespace Tenet.Server.Features.Archive;

/// <summary>A proof cannot be made now. That says nothing about the archive.</summary>
internal sealed class ProofPostponedException(string message) : IOException(message);

/// <summary>The disk space and the memory for a second copy of the state. The member's own needs come first.</summary>
/// <param name="options">The member's options.</param>
/// <param name="plan">How its memory is divided.</param>
/// <param name="files">Its disk.</param>
/// <param name="walSegmentBytes">The size of a segment of its log.</param>
/// <param name="live">Its state.</param>
/// <param name="discard">Closes a deleted file so that syncs of the log do not wait for it.</param>
/// <param name="name">The directory for the copy, within the member's.</param>
internal sealed class ProofResources(
    MemberOptions options, MemoryPlan plan, IFileSystem files, long walSegmentBytes, MemberData live, Action<IFile> discard, string name = DataFiles.RestoreTest)
{
    /// <summary>So many segments of the log must still fit on the disk.</summary>
    private const int ReservedSegments = 4;

    private readonly string _directory = Path.Combine(options.MemberDirectory, name);
    private long _memoryBytes;

    /// <summary>Another restore, which gets the memory if there is not enough for both.</summary>
    public ProofResources? Preferred { get; init; }

    public string DatabasePath => Path.Combine(_directory, "db");

    /// <summary>Checks that a database like the live one fits twice, and makes an empty directory for it.</summary>
    /// <exception cref="ProofPostponedException">It does not.</exception>
    public void Prepare()
    {
        Remove();
        Require(2 * live.Backend.Size, live.Memory.Bytes);
        files.CreateDirectory(_directory);
    }

    /// <summary>Checks that the restored state has not grown too much, nor the live one.</summary>
    /// <exception cref="ProofPostponedException">The proof has to end.</exception>
    public void Check(MemberData? restored) => Require(0, restored is null ? 0 : restored.Store.MemoryBytes + restored.Lessor.MemoryBytes);

    /// <summary>Deletes the files of a proof, also of one that a crash has ended.</summary>
    public void Remove()
    {
        Volatile.Write(ref _memoryBytes, 0);
        if (!files.DirectoryExists(_directory))
            return;
        IFile? database = files.FileExists(DatabasePath) ? files.Open(DatabasePath, FileOpenMode.Existing, FileAccess.ReadWrite) : null;
        try
        {
            files.DeleteDirectory(_directory);
        }
        finally
        {
            if (database is not null)
                discard(database);
        }
    }

    private void Require(long diskBytes, long memoryBytes)
    {
        CopySpace space = new(files, options.MemberDirectory) { Reserve = ReservedSegments * walSegmentBytes };
        if (space.Shortage(diskBytes) is { } shortage)
            throw new ProofPostponedException($"it {shortage}");
        long preferred = Preferred is null ? 0 : Volatile.Read(ref Preferred._memoryBytes);
        long spareMemory = Math.Max(0, plan.ProofBytesBeside(live.Memory.Bytes) - preferred);
        if (memoryBytes > spareMemory)
        {
            throw new ProofPostponedException(
                $"it needs at least {ByteCounts.Format(memoryBytes)} of memory for a second key index, which is more than the member can spare "
                + $"({ByteCounts.Format(spareMemory)}); raise its memory limit");
        }

        Volatile.Write(ref _memoryBytes, memoryBytes);
    }
}
