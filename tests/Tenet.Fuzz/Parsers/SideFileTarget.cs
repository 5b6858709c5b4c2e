using System.Text;
using System.Text.Json;
using Tenet.App.Machines;
using Tenet.Bolt.Inspection;
using Tenet.CommandLine;
using Tenet.Foundation;
using Tenet.Foundation.Files;
using Tenet.Foundation.Files.Simulation;
using Tenet.Server;
using Tenet.Server.Features.Journal;
using Tenet.Server.Features.Sites;
using Tenet.Server.Healing;
using Tenet.State.Apply;
using Tenet.State.Backends;
using Tenet.State.Backends.Checkpoints;
using Tenet.State.Members;

namespace Tenet.Fuzz.Parsers;

/// <summary>The small files and records beside log and database. One with a checksum says what was written, or nothing.</summary>
internal sealed class SideFileTarget : ParserTarget
{
    private const string Folder = "/member";

    private static readonly string[] Urls = ["http://a.test:2380", "http://b.test:2380"];
    private static readonly ClusterMember Peer = new(7, Urls, IsLearner: true, "n", Urls);
    private static readonly TimeMark[] Marks = [new(2, 0, 100), new(5, 101, 110), new(9, 120, 120)];
    private static readonly EntryRecord[] Records = [new(5, 2, 1000, false, EntryAuthor.Client("ann")), new(6, 3, 1001, false, EntryAuthor.Client("ann")), new(9, 3, 2000, true)];

    public override string Summary => "notes, times, journal and checkpoint of the data directory; records of members; a machine's files";

    protected override IEnumerable<Row> MakeRows()
    {
        JournalBlock.Writer journal = new();
        Array.ForEach(Records, record => journal.Add(record));
        BlockEncoder checkpoint = new();
        checkpoint.Add(new RecordSummary { Revision = new(new(2, 0), false), Key = "/a/b"u8, CreateRevision = 2, Version = 1, Length = 9 });
        checkpoint.Add(new RecordSummary { Revision = new(new(3, 1), true), Key = "/a/c"u8, Lease = 7 });
        byte[] summaries = checkpoint.Finish(isRemoval: false).Entries.ToArray();
        byte[] leaf = [.. new byte[8], 2, 0, 1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 16, 0, 0, 0, 1, 0, 0, 0, 1, 0, 0, 0, .. "kv"u8];
        return
        [
            Note(new Lineage(7, 8, 9).Write, Lineage.Read),
            Note(new History(1, new EntryId(2, 9), [new(new EntryId(2, 4), 0xff)]).Write, History.Read),
            Note(new LossNote(7, 8, Urls).Write, LossNote.Read),
            Note(new StandbyNote(8, SampleAuthority.Now, 9, Urls).Write, StandbyNote.Read),
            Stored(new DamageReport { Damage = "a page", PeerUrls = Urls }.Write, static disk => Holds(DamageReport.Read(disk, Folder) is not null, "a damaged report is still one"))
                with { Damage = TextMutator.Damage },
            Stored(static (disk, folder) => new TimesFile(disk, folder, 8).Rewrite(Marks, 130), static disk => ReadTimes(disk)),
            Stored((disk, folder) => new JournalFile(disk, folder, 8).Rewrite([new(journal.Bytes, BeginsBlock: true)], default), static disk => ReadJournal(disk)),
            new Row("block of the journal", [journal.Bytes.ToArray()], static bytes => JournalBlock.Of(bytes).Records.ToList()).Or<InvalidDataException>(),
            Stored((disk, folder) => disk.WriteFile($"{folder}/checkpoint", Framed(summaries)), disk => Holds(Unframed(disk).SequenceEqual(summaries), "a changed block is refused"))
                .Or<IOException>(),
            new Row("block of the checkpoint", [summaries], static bytes => ReadSummaries(bytes)).Or<IOException>(),
            new("salvaged page", [leaf], static bytes => FoundPage.Parse(bytes, fitsChecksum: false).Items.Count > 0),
            Utf8("replacement", [Encoding.UTF8.GetString(new ReplacementRecord(Peer, 3, 1).ToBytes())], static json => ReplacementRecord.Read(json)),
            Utf8("v2 store", [Encoding.UTF8.GetString(V2StoreDocument.Write(new([Peer], [9], new(3, 6, 0), new(false, ""))))], static json => V2StoreDocument.Read(json, "store"))
                .Or<CorruptionException>(),
            Utf8("verdict", ["7\ntaken over\n1 1000 f80101\n"], bytes => StoredVerdict.Read(Machine(MachineLayout.Superseded, bytes)).Succession),
            Utf8("later clusters", ["1 ab heard\n1 cd kept\n"], bytes => StoredVerdict.ReadBeside(Machine(MachineLayout.Beside, bytes))),
            Utf8("founding mark", ["c1 token\n"], bytes => Machine(MachineLayout.Mark, bytes).Mark).Or<IOException>(),
        ];
    }

    /// <summary>A row for the one file that a writer makes.</summary>
    private static Row Stored(Action<IFileSystem, string> write, Func<IFileSystem, object?> read)
    {
        SimFileSystem sound = Disk(write);
        string name = sound.List(Folder).Single();
        return new(name, [sound.ReadFile($"{Folder}/{name}")], bytes => read(Disk((disk, folder) => disk.WriteFile($"{folder}/{name}", bytes))));
    }

    private static Row Note<T>(Action<IFileSystem, string> write, Func<IFileSystem, string, T> read)
    {
        string Meaning(IFileSystem disk) => JsonSerializer.Serialize(read(disk, Folder));
        Row row = Stored(write, Meaning);
        (object? written, object? nothing) = (row.Read(row.Samples[0]), row.Read([]));
        return row with
        {
            Read = bytes => row.Read(bytes) is var found && !Equals(found, nothing) && Holds(Equals(found, written), "a changed note says nothing"),
            Damage = TextMutator.Damage,
        };
    }

    private static SimFileSystem Disk(Action<IFileSystem, string> write)
    {
        SimFileSystem disk = new();
        disk.CreateDirectory(Folder);
        write(disk, Folder);
        return disk;
    }

    private static bool ReadTimes(IFileSystem disk)
    {
        TimeMarks times = new();
        new TimesFile(disk, Folder, 8).ReadInto(times);
        return times.Marks.Count > 0 && Holds(!times.Marks.Except(Marks).Any(), "every time was written");
    }

    private static bool ReadJournal(IFileSystem disk)
    {
        Journal journal = new();
        new JournalFile(disk, Folder, 8).ReadInto(journal, static (_, _) => true);
        return journal.Blocks() is [var block, ..] && Holds(block.Records.SequenceEqual(Records), "every record was written");
    }

    private static byte[] Framed(byte[] summaries)
    {
        byte[] stored = new byte[Block.HeaderBytes + summaries.Length];
        new Block(IsRemoval: false, Count: 2, summaries).Write(stored, default);
        return stored;
    }

    private static byte[] Unframed(IFileSystem disk)
    {
        using IFile file = disk.Open($"{Folder}/checkpoint", FileOpenMode.Existing, FileAccess.Read);
        BlockPosition position = default;
        return new BlockReader(file).Read(ref position, file.Length).Entries.ToArray();
    }

    private static bool ReadSummaries(byte[] bytes)
    {
        BlockDecoder decoder = new();
        for (decoder.Begin(new Block(IsRemoval: false, Count: 2, bytes)); decoder.HasMore;)
            decoder.ReadSummary();
        return true;
    }

    private PkiDirectory Machine(string file, byte[] content) => new(Path.GetDirectoryName(OnDisk(file, content))!);
}
