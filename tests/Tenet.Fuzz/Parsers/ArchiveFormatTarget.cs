using System.Security.Cryptography;
using System.Text;
using Tenet.Archive;
using Tenet.Foundation;
using Tenet.Foundation.Files.Simulation;
using Tenet.Raft;
using Tenet.Raft.Wire;

namespace Tenet.Fuzz.Parsers;

/// <summary>A changed object is never read to its end. Behind a digest that fits, nonsense is still reported as damage.</summary>
internal sealed class ArchiveFormatTarget : ParserTarget
{
    private static readonly ArchivePoint Point = new(2, 5, SampleAuthority.Now);
    private static readonly ObjectName Name = new("c1", ObjectKind.Log, 1, Point);
    private static readonly ObjectHeader Header = new() { Chain = ChainHash.Before(1), After = Point, Previous = new("earlier", $"{1:x64}"), Untimed = [(1, 2)], IsMerged = true };
    private static readonly string KeyFile = $"# keys\n{1:x64}\n{Convert.ToBase64String(new byte[32])} # old\n";

    public override string Summary => "objects of the archive, plain and encrypted; their names, timelines and keys";

    protected override IEnumerable<Row> MakeRows()
    {
        ArchiveKeys keys = ReadKeys(Encoding.UTF8.GetBytes(KeyFile));
        (byte[] plain, byte[] encrypted) = (Write(Entries(), ArchiveKeys.None), Write(Entries(), keys));
        byte[] body = plain[(12 + Header.ToJson().Length)..^SHA256.HashSizeInBytes];
        TimelineOrigin origin = new("c2", "c1", "c0", Point, 9, Point.Time) { Seen = new Dictionary<string, ulong> { ["c1"] = 2 } };
        Row[] objects =
        [
            new("object", [plain], bytes => Read(bytes, keys) && Holds(bytes.SequenceEqual(plain), "a changed object is refused")),
            new("encrypted object", [encrypted[..^SHA256.HashSizeInBytes]], bytes => Read(Digested(bytes), keys) && Holds(Digested(bytes).SequenceEqual(encrypted), "a new digest hides no change")),
            Utf8("header", [Encoding.UTF8.GetString(Header.ToJson())], json => Read(Digested([.. plain[..8], .. BitConverter.GetBytes(json.Length), .. json, .. body]), keys)),
            new("entries", [Entries()], entries => Read(Write(entries, ArchiveKeys.None), keys)),
        ];
        return
        [
            .. objects.Select(static row => row.Or<CorruptionException>().Or<UnreadableObjectException>()),
            Text("object name", [Name.ToString()], static text => ReadsBack(text, ObjectName.Parse)),
            Utf8("timeline", [Encoding.UTF8.GetString(origin.ToJson())], static json =>
                Holds(TimelineOrigin.Parse(json, "origin") is { Cluster: not null, Parent: not null, Root: not null }, "a timeline has its names")).Or<CorruptionException>(),
            Utf8("key file", [KeyFile], ReadKeys).Or<IOException>(),
        ];
    }

    private static ArchiveKeys ReadKeys(byte[] file)
    {
        SimFileSystem disk = new();
        disk.WriteFile("/keys", file);
        return ArchiveKeys.Read(disk, "/keys");
    }

    private static byte[] Entries()
    {
        using MemoryStream bytes = new();
        using BinaryWriter body = new(bytes);
        for (ulong index = Name.First; index <= Point.Index; index++)
            EntriesObject.WriteEntry(body, RaftCodec.ToBytes(new Entry(1, index, EntryType.Normal, "data"u8.ToArray())));
        EntriesObject.WriteMark(body, Point);
        return bytes.ToArray();
    }

    private static byte[] Digested(byte[] bytes) => [.. bytes, .. SHA256.HashData(bytes)];

    private static byte[] Write(byte[] entries, ArchiveKeys keys)
    {
        using MemoryStream bytes = new();
        ArchiveObject.Write(bytes, Name.ToString(), Header, keys, body => body.Write(entries));
        return bytes.ToArray();
    }

    private static bool Read(byte[] bytes, ArchiveKeys keys)
    {
        using ArchiveObject content = ArchiveObject.Open(new MemoryStream(bytes), Name.ToString(), "object", keys);
        ulong[] indexes = [.. EntriesObject.Read(content, Name, default).Where(static item => !item.IsMark).Select(static item => item.Entry.Index)];
        return Holds(indexes is [1, 2], "an object has the entries of its name") && Holds(content.Header.Previous is not { Name: null }, "a link has a name");
    }
}
