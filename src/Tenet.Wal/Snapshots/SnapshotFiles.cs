using System.Diagnostics;
using System.Globalization;
using Tenet.Foundation;
using Tenet.Foundation.Binary;
using Tenet.Foundation.Checksums;
using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Raft;
using Tenet.Raft.Wire;

namespace Tenet.Wal;

/// <summary>
/// The Raft snapshots of a member (<c>.snap</c>) and the databases that were received with some of them (<c>.snap.db</c>):
/// docs/spec/storage.md, part 3.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class SnapshotFiles(IFileSystem files, string directory, ILog? log = null)
{
    private const string Extension = ".snap";
    private const string DatabaseExtension = ".snap.db";

    private readonly ILog _log = log ?? NoLog.Instance;
    private readonly Lock _receiving = new();

    /// <summary>Writes a snapshot, which is durable afterwards, including its name. A snapshot with index 0 is not written.</summary>
    /// <exception cref="IOException">The disk failed. The incomplete file is deleted.</exception>
    public SnapshotSaveTimes Save(Snapshot snapshot)
    {
        if (snapshot.IsEmpty)
            return default;
        string path = $"{directory}/{snapshot.Term:x16}-{snapshot.Index:x16}{Extension}";
        long startedAt = Stopwatch.GetTimestamp();
        byte[] bytes = Encode(snapshot);
        TimeSpan encode = Stopwatch.GetElapsedTime(startedAt);

        // Every start removes such a draft, etcd's too. The number of a received database has no leading zero.
        using DurableFile file = new(files, path, draft: $"{directory}/tmp0{snapshot.Index}", FilePermissions.Shared);
        file.Write(bytes);

        // The log's record of this snapshot is written next, and must not exist without it.
        startedAt = Stopwatch.GetTimestamp();
        file.Finish();
        return new SnapshotSaveTimes(encode, Stopwatch.GetElapsedTime(startedAt));
    }

    /// <summary>
    /// Loads the newest readable snapshot that meets the condition; null if there is none. Damaged files are renamed to <c>.broken</c>,
    /// unreadable ones are skipped, and leftovers of a defragmentation (<c>db.tmp*</c>) are deleted (docs/spec/storage.md, 3.2 and 3.3).
    /// </summary>
    public Snapshot? Load(Func<Snapshot, bool>? matches = null)
    {
        Remove(IsOfDefragmentation);
        IReadOnlyList<string> names = files.List(directory);
        for (int i = names.Count - 1; i >= 0; i--)
        {
            string name = names[i];
            if (!name.EndsWith(Extension, StringComparison.Ordinal))
            {
                if (name != "db")
                    _log.Warn("found unexpected non-snap file; skipping", new LogField("path", name));
                continue;
            }

            if (TryRead($"{directory}/{name}") is { } snapshot && (matches is null || matches(snapshot)))
                return snapshot;
        }

        return null;
    }

    /// <summary>Loads the newest readable snapshot with one of these records in the log; null if there is none.</summary>
    public Snapshot? Load(IReadOnlyList<WalSnapshot> valid) =>
        Load(snapshot =>
        {
            for (int i = 0; i < valid.Count; i++)
            {
                if (valid[i].Index == snapshot.Index && valid[i].Term == snapshot.Term)
                    return true;
            }

            return false;
        });

    /// <summary>Reads a snapshot file.</summary>
    /// <exception cref="CorruptionException">The file is damaged.</exception>
    public static Snapshot Read(IFileSystem files, string path)
    {
        using IFile file = files.Open(path, FileOpenMode.Existing, FileAccess.Read);
        byte[] bytes = new byte[file.Length];
        int count = file.Read(bytes, 0);
        return Decode(path, bytes.AsMemory(0, count));
    }

    /// <summary>Gets the path of the received database for a snapshot with this index.</summary>
    public string DatabasePath(ulong index) => $"{directory}/{index:x16}{DatabaseExtension}";

    /// <summary>
    /// Starts to receive the database of a snapshot with this index. If it is not completed, nothing is left; after a crash <see
    /// cref="RemoveLeftovers"/> deletes the rest. Any thread; several databases can be received at the same time.
    /// </summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public ReceivedDatabase ReceiveDatabase(ulong index)
    {
        // Two that start at the same time must get different names.
        lock (_receiving)
            return new ReceivedDatabase(files, directory, DatabasePath(index));
    }

    /// <summary>As <see cref="ReceiveDatabase"/>, for a database that belongs to no Raft snapshot. <see cref="RemoveLeftovers"/> deletes it too.</summary>
    internal ReceivedDatabase ReceiveRequestedDatabase(ulong index)
    {
        lock (_receiving)
            return new ReceivedDatabase(files, directory, $"{directory}/tmp-requested-{index:x16}");
    }

    /// <summary>Deletes received databases of snapshots before this index, which will never be used.</summary>
    /// <returns>The deleted paths.</returns>
    public IReadOnlyList<string> RemoveDatabasesBefore(ulong index)
    {
        List<string> removed = new();
        foreach (string name in files.List(directory))
        {
            if (!name.EndsWith(DatabaseExtension, StringComparison.Ordinal))
                continue;
            ReadOnlySpan<char> digits = name.AsSpan(0, name.Length - DatabaseExtension.Length);
            if (!ulong.TryParse(digits, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong found))
            {
                _log.Error("failed to parse index from .snap.db file name", new LogField("path", name));
            }
            else if (found < index)
            {
                files.DeleteFile($"{directory}/{name}");
                removed.Add($"{directory}/{name}");
            }
        }

        return removed;
    }

    /// <summary>
    /// Deletes incomplete files that a crash has left: databases being received (<c>tmp</c> and a number) and defragmentations (<c>db.tmp*</c>).
    /// </summary>
    public void RemoveLeftovers() => Remove(IsLeftover);

    private Snapshot? TryRead(string path)
    {
        try
        {
            return Read(files, path);
        }
        catch (CorruptionException damage)
        {
            _log.Warn("failed to read snap file", new LogField("path", path), new LogField("error", damage.Message));
            try
            {
                DurableName.Rename(files, path, path + ".broken");
            }
            catch (IOException failure)
            {
                _log.Warn("failed to rename broken snap file", new LogField("path", path), new LogField("error", failure.Message));
            }
        }
        catch (IOException failure)
        {
            // The file itself may be valid, so it keeps its name.
            _log.Warn("failed to read snap file", new LogField("path", path), new LogField("error", failure.Message));
        }

        return null;
    }

    /// <summary>True for a file that a start deletes.</summary>
    internal static bool IsLeftover(string name) => IsOfDefragmentation(name) || (name is ['t', 'm', 'p', _, ..] && name.Skip(3).All(char.IsAsciiDigit));

    private static bool IsOfDefragmentation(string name) => name.StartsWith("db.tmp", StringComparison.Ordinal);

    private void Remove(Func<string, bool> isOwn)
    {
        foreach (string name in files.List(directory).Where(isOwn))
            files.DeleteFile($"{directory}/{name}");
    }

    private static byte[] Encode(Snapshot snapshot)
    {
        int size = RaftCodec.SizeOf(snapshot);
        byte[] data = new byte[size];
        RaftCodec.Write(snapshot, data);
        Span<byte> header = stackalloc byte[12];
        header[0] = 1 << 3;
        int position = 1 + Varint.Write(header[1..], Crc32C.Compute(data));
        header[position++] = 2 << 3 | 2;
        position += Varint.Write(header[position..], (uint)size);
        return [.. header[..position], .. data];
    }

    private static Snapshot Decode(string path, ReadOnlyMemory<byte> bytes)
    {
        ReadOnlyMemory<byte> data = default;
        uint checksum = 0;
        ProtobufReader fields = new(bytes.Span);
        while (fields.Next())
        {
            if (fields is { Field: 1, HoldsNumber: true })
                checksum = (uint)fields.Number;
            else if (fields is { Field: 2, HoldsBytes: true })
                data = bytes[fields.Range];
        }

        if (fields.Malformed is not null)
            throw new CorruptionException(path, 0, "a snapshot", fields.Malformed);
        if (data.IsEmpty || checksum == 0)
            throw new CorruptionException(path, 0, "a snapshot with its checksum", $"{bytes.Length} bytes without (snap: empty snapshot)");
        uint computed = Crc32C.Compute(data.Span);
        if (computed != checksum)
            throw new CorruptionException(path, 0, $"checksum {checksum:x8}", $"{computed:x8} (snap: crc mismatch)");
        try
        {
            return RaftCodec.ReadSnapshot(data);
        }
        catch (RaftWireException malformed)
        {
            throw new CorruptionException(path, 0, "a snapshot", malformed.Message);
        }
    }
}
