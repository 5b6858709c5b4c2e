using System.Text;
using System.Text.Json;
using Google.Protobuf;
using Tenet.Bolt;
using Tenet.Foundation.Files.Simulation;
using Tenet.Foundation.Logging;
using Tenet.Protocol.Authpb;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Server.Features.Journal;
using Tenet.State.Auth;
using Tenet.State.Backends;
using Tenet.State.Backends.Checkpoints;
using Tenet.State.Members;
using Tenet.Utl.Tests.Support;

namespace Tenet.Utl.Tests.Salvage;

/// <summary>What a directory has beside the database and the end of the log.</summary>
[Flags]
public enum Evidence
{
    None = 0,
    Checkpoint = 1,
    Journal = 2,
    WholeLog = 4,
}

/// <summary>What the command said, and what is in its snapshot.</summary>
internal sealed record Salvaged(int ExitCode, string[] Lost, string[] Doubtful, bool HasUnnamed, string Said, StoredState State);

/// <summary>A member that lives, crashes, is damaged and is salvaged. An undamaged twin gives the truth.</summary>
internal sealed class CrashedMember
{
    public const string CheckpointPath = SampleMember.Root + "/member/checkpoint";

    public static readonly string Database = SampleMember.Directory.Database;
    public static readonly BackendOptions WithCheckpoint = new() { Checkpoint = new CheckpointOptions(CheckpointPath, 1, NoLog.Instance) };

    private readonly Journal _journal = new();

    public CrashedMember(Evidence evidence, Action<CrashedMember> live, int pageBytes = 4_096)
    {
        PageBytes = pageBytes;
        SimFileSystem twin = new();
        twin.CreateDirectory(SampleMember.Directory.Snapshots);
        BoltDatabase.Open(twin, Database, new BoltOptions { PageSize = pageBytes }).Dispose();
        using (Member = new SampleMember(twin, evidence.HasFlag(Evidence.Checkpoint) ? WithCheckpoint : null))
        {
            Member.Found();
            Member.CommitLag = 1;
            while (twin.Segments().Length < 2)
                Do(ClusterRecordStore.RequestFor(new() { BasedOn = Member.Index, Record = new() { Revision = Member.Index } }));
            Member.Backend.CommitNow();
            live(this);
            Files = twin.Clone();
        }

        Truth = StoredState.Of(twin, Database);
        Disk = new BadSectors(Files);
        if (!evidence.HasFlag(Evidence.WholeLog))
            Files.DeleteFile(Files.Segments()[0]);
        if (evidence.HasFlag(Evidence.Journal))
            new JournalFile(Files, SampleMember.Directory.Member, SampleMember.Cluster).Rewrite(_journal.Take(isWhole: true), new(Member.Index, SampleMember.Term, Member.Index, Member.Index));
    }

    public int PageBytes { get; }

    public SampleMember Member { get; }

    public SimFileSystem Files { get; }

    public BadSectors Disk { get; }

    public StoredState Truth { get; }

    public static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);

    public void Do(InternalRaftRequest request, string user = AuthView.Root)
    {
        request.Header = new RequestHeader { ID = Member.Index + 1, Username = user, AuthRevision = uint.MaxValue };
        Member.Append(request);
        _journal.Add(new EntryRecord(Member.Index, Member.Revision, 1, IsLate: false));
    }

    public void Put(string key, string value, long lease = 0) => Do(new() { Put = new() { Key = Bytes(key), Value = Bytes(value), Lease = lease } });

    /// <summary>Root, and enough other users for several pages. Each may use the keys from k1 to k5.</summary>
    public void AddUsers()
    {
        Do(new() { AuthRoleAdd = new() { Name = "app" } });
        Do(new() { AuthRoleGrantPermission = new() { Name = "app", Perm = new() { PermType = Permission.Types.Type.Readwrite, Key = Bytes("k1"), RangeEnd = Bytes("k5") } } });
        foreach (string user in Enumerable.Range(0, 9).Select(static i => $"u{i}").Append(AuthView.Root))
        {
            Do(new() { AuthUserAdd = new() { Name = user, HashedPassword = Convert.ToBase64String(Encoding.ASCII.GetBytes($"hash of {user}".PadRight(700 * PageBytes / 4_096))) } });
            Do(new() { AuthUserGrantRole = new() { User = user, Role = user == AuthView.Root ? user : "app" } });
        }

        Do(new() { AuthEnable = new() });
    }

    public void Change(string path, Action<byte[]> change)
    {
        byte[] bytes = Files.ReadFile(path);
        change(bytes);
        Files.WriteFile(path, bytes);
    }

    /// <summary>Zeroes each page of the database that has a text.</summary>
    public void Wipe(string text) => Change(Database, bytes =>
    {
        Assert.Contains(text, Encoding.Latin1.GetString(bytes), StringComparison.Ordinal);
        while (bytes.AsSpan().IndexOf(Encoding.ASCII.GetBytes(text)) is var at and >= 0)
            Array.Clear(bytes, at / PageBytes * PageBytes, PageBytes);
    });

    /// <summary>Makes the database one that etcd wrote.</summary>
    public void RemoveChecksums() => Change(Database, static bytes => EtcdPages.RemoveChecksums(bytes));

    /// <returns>Null if the command found nothing to save.</returns>
    public async Task<Salvaged?> TrySalvageAsync(params string[] flags)
    {
        Dictionary<string, byte[]> before = Files.Everything("/data");
        Files.DeleteDirectory("/out");
        ToolRun run = await ToolRun.Of(Disk, ["snapshot", "salvage", SampleMember.Root, "/out/saved.db", "-w", "json", .. flags]);
        Dictionary<string, byte[]> after = Files.Everything("/data");
        Assert.True(before.Count == after.Count && before.All(file => after[file.Key].AsSpan().SequenceEqual(file.Value)), "the source has changed");
        Assert.Empty(Files.List("/out").Except(["saved.db", "saved.db.root-password"]));
        if (run.Errors.Contains("has no readable record", StringComparison.Ordinal))
            return null;
        Assert.True(run.ExitCode is 0 or 2, run.Errors);
        using JsonDocument said = JsonDocument.Parse(run.Output);
        string[] Keys(string name) => [.. said.RootElement.GetProperty(name).EnumerateArray().Select(static key => Encoding.UTF8.GetString(key.GetBytesFromBase64()))];
        return new(run.ExitCode, Keys("lostKeys"), Keys("doubtfulKeys"), said.RootElement.GetProperty("mayLackUnnamedKeys").GetBoolean(), run.Output, StoredState.Of(Files, "/out/saved.db"));
    }

    public async Task<Salvaged> SalvageAsync(params string[] flags) => Assert.IsType<Salvaged>(await TrySalvageAsync(flags));
}
