using System.Globalization;
using Google.Protobuf;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Mvccpb;
using Tenet.State.Auth;
using Tenet.Utl.Tests.Support;
using static Tenet.Utl.Tests.Salvage.CrashedMember;

namespace Tenet.Utl.Tests.Salvage;

/// <summary>Random histories with random damage. <c>TENET_SALVAGE_SEEDS=FIRST-LAST</c> runs other seeds.</summary>
public sealed class RandomDamageTests
{
    private const int SectorBytes = 512;

    [Theory]
    [InlineData(4_096, "1-25")]
    [InlineData(16_384, "1-4")]
    [InlineData(65_536, "1-2")]
    public Task A_salvage_passes_nothing_wrong_and_hides_no_loss(int pageBytes, string seeds) => RunAsync(pageBytes, Environment.GetEnvironmentVariable("TENET_SALVAGE_SEEDS") ?? seeds);

    [Theory]
    [InlineData(4_096, "26-1500")]
    [InlineData(16_384, "1501-1750")]
    [InlineData(65_536, "1751-1900")]
    [Trait("Run", "Long")]
    public Task That_holds_for_many_seeds(int pageBytes, string seeds) => RunAsync(pageBytes, seeds);

    private static async Task RunAsync(int pageBytes, string seeds)
    {
        int[] range = [.. seeds.Split('-').Select(static seed => int.Parse(seed, CultureInfo.InvariantCulture))];
        List<string> failures = [];
        for (int seed = range[0]; seed <= range[^1] && failures.Count < 5; seed++)
        {
            if (await Record.ExceptionAsync(() => RunAsync(pageBytes, new Random(seed))) is { } failure)
                failures.Add($"seed {seed}: {failure}");
        }

        Assert.True(failures.Count == 0, string.Join('\n', failures));
    }

    private static async Task RunAsync(int pageBytes, Random random)
    {
        Evidence evidence = (Evidence)random.Next(4) | (random.Next(6) == 0 ? Evidence.WholeLog : Evidence.None);
        CrashedMember member = new(evidence, each => Live(each, random), pageBytes);
        if (random.Next(4) == 0)
            Array.ForEach(member.Files.Segments()[..random.Next(member.Files.Segments().Length / 2)], member.Files.DeleteFile);
        if (random.Next(12) == 0)
            member.RemoveChecksums();
        for (int i = random.Next(1, 6); i > 0; i--)
            DamageDatabase(member, random);
        if (random.Next(5) == 0)
            DamageOtherFile(member, random);
        if (await member.TrySalvageAsync() is not { } saved)
            return;
        CheckKeys(member.Truth, saved, saved.State.Keys.Keys);
        CheckUsers(member.Truth.Auth, saved.State.Auth, member.Files.FileExists("/out/saved.db.root-password"));
        if (saved.ExitCode == 0)
            CheckComplete(member.Truth, saved.State);
        if (saved.Doubtful.Length == 0)
            return;
        Salvaged all = await member.SalvageAsync("--keep-doubtful-keys", "--keep-doubtful-users");
        CheckKeys(member.Truth, all, all.State.Keys.Keys.Except(all.Doubtful));
        Assert.All(all.Doubtful, key => Assert.True(all.State.Keys[key].ModRevision > member.Truth.Revision));
    }

    private static void CheckKeys(StoredState truth, Salvaged saved, IEnumerable<string> certain)
    {
        StoredState state = saved.State;
        foreach (string key in certain)
        {
            KeyValue found = state.Keys[key];
            Assert.True(truth.Keys.TryGetValue(key, out KeyValue? right), $"{key} came back: {saved.Said}");
            Assert.True((right.Value, right.Lease) == (found.Value, found.Lease), $"{key} has another value or lease: {saved.Said}");
            Assert.True(right.Equals(found) || found.ModRevision > truth.Revision, $"{key} has a wrong revision that clients may know: {saved.Said}");
        }

        string[] unnamed = [.. truth.Keys.Keys.Except([.. state.Keys.Keys, .. saved.Lost, .. saved.Doubtful])];
        Assert.True(saved.HasUnnamed || unnamed.Length == 0, $"{string.Join(' ', unnamed)} went in silence: {saved.Said}");
        Assert.Empty(state.Keys.Values.Select(static each => each.Lease).Except([0, .. state.Leases]));
        Assert.True(state.Compacted > truth.Revision || (saved.ExitCode == 0 && state.Revision == truth.Revision), $"watchers would miss changes: {saved.Said}");
    }

    private static void CheckUsers(AuthView truth, AuthView saved, bool hasNewRoot)
    {
        if (!truth.Enabled)
            return;
        Assert.True(saved.Enabled && saved.HasRole(AuthView.Root, AuthView.Root));
        Assert.All(saved.UserNames.Where(name => !hasNewRoot || name != AuthView.Root), name => Assert.Equal(truth.FindUser(name), saved.FindUser(name)));
        Assert.All(saved.RoleNames.Except([AuthView.Root]), name => Assert.Equal(truth.FindRole(name), saved.FindRole(name)));
    }

    private static void CheckComplete(StoredState truth, StoredState saved)
    {
        Assert.Equal(truth.Keys.Keys, saved.Keys.Keys);
        Assert.Equal(truth.Leases, saved.Leases);
        Assert.Equal(truth.Auth.UserNames, saved.Auth.UserNames);
        Assert.Equal((truth.Auth.Enabled, truth.RecordRevision), (saved.Auth.Enabled, saved.RecordRevision));
    }

    private static void Live(CrashedMember member, Random random)
    {
        if (random.Next(2) == 0)
            member.AddUsers();
        for (int lease = random.Next(2) == 0 ? 4 : 50; lease > 0; lease--)
            member.Do(new() { LeaseGrant = new() { ID = lease, TTL = 600 } });
        int tail = random.Next(60);
        for (int left = tail + random.Next(40, 250); left > 0; left--)
        {
            member.Do(Request(member.Member, random), random.Next(4) == 0 ? $"u{random.Next(9)}" : AuthView.Root);
            member.Member.Store.RunCompactionBatch(10);
            if (left > tail && random.Next(20) == 0)
                member.Member.Backend.CommitNow();
        }
    }

    private static InternalRaftRequest Request(SampleMember member, Random random) => random.Next(100) switch
    {
        < 50 => new() { Put = Put(random) },
        < 62 => new() { DeleteRange = Delete(random) },
        < 90 => new() { Txn = Transaction(member, random) },
        < 93 => new() { LeaseRevoke = new() { ID = random.Next(1, 5) } },
        < 97 => new() { LeaseGrant = new() { ID = random.Next(1, 5), TTL = 600 } },
        < 99 => new() { Compaction = new() { Revision = Math.Max(1, member.Revision - random.Next(30)) } },
        _ => new() { AuthUserRevokeRole = new() { Name = $"u{random.Next(9)}", Role = "app" } },
    };

    private static ByteString Key(Random random) => Bytes($"k{random.Next(10, 60)}");

    private static PutRequest Put(Random random) => random.Next(15) == 0
        ? new() { Key = Key(random), IgnoreValue = true }
        : new() { Key = Key(random), Value = Bytes($"{random.Next()}".PadRight(random.Next(40) == 0 ? 20_000 : random.Next(900), 'v')), Lease = Math.Max(0, random.Next(-12, 5)) };

    private static DeleteRangeRequest Delete(Random random)
    {
        int first = random.Next(10, 60);
        return new() { Key = Bytes($"k{first}"), RangeEnd = Bytes(random.Next(3) == 0 ? $"k{first + 4}" : "") };
    }

    private static TxnRequest Transaction(SampleMember member, Random random)
    {
        DeleteRangeRequest range = Delete(random);
        KeyValue now = member.Store.TryGetAt(range.Key.Span, member.Revision, out ReadOnlyMemory<byte> record) ? KeyValue.Parser.ParseFrom(record.Span) : new();
        Compare compare = random.Next(4) switch
        {
            0 => new() { Target = Compare.Types.CompareTarget.Mod, ModRevision = now.ModRevision },
            1 => new() { Target = Compare.Types.CompareTarget.Version, Version = now.Version },
            2 => new() { Target = Compare.Types.CompareTarget.Value, Value = now.Value },
            _ => new() { Target = Compare.Types.CompareTarget.Create, CreateRevision = 0 },
        };
        (compare.Key, compare.RangeEnd) = (range.Key, range.RangeEnd);
        RequestOp Write() => random.Next(4) == 0 ? new() { RequestDeleteRange = Delete(random) } : new() { RequestPut = Put(random) };
        return new() { Compare = { compare }, Success = { Write(), Write() }, Failure = { random.Next(5) == 0 ? new() { RequestTxn = Transaction(member, random) } : Write() } };
    }

    private static void DamageDatabase(CrashedMember member, Random random) => member.Change(Database, bytes =>
    {
        int pageBytes = member.PageBytes;
        int pages = Math.Max(1, bytes.AsSpan().LastIndexOfAnyExcept((byte)0) / pageBytes + 1);
        int page = random.Next(pages) * pageBytes;

        // Headers, revisions and names are at the beginning of a page.
        int at = page + random.Next(random.Next(2) == 0 ? 200 : pageBytes - 8);
        switch (random.Next(7))
        {
            case 0:
                bytes[at] ^= (byte)(1 << random.Next(8));
                break;
            case 1 or 2:
                random.NextBytes(bytes.AsSpan(at, random.Next(1, 8)));
                break;
            case 3:
                Array.Clear(bytes, page + random.Next(pageBytes / SectorBytes) * SectorBytes, SectorBytes);
                break;
            case 4:
                Array.Clear(bytes, page, Math.Min(bytes.Length - page, random.Next(1, 4) * pageBytes));
                break;
            case 5:
                Array.Copy(bytes, random.Next(pages) * pageBytes, bytes, page, pageBytes);
                break;
            default:
                member.Disk.Places.Add((Database, at));
                break;
        }
    });

    private static void DamageOtherFile(CrashedMember member, Random random)
    {
        string[] paths = [.. member.Files.Segments().TakeLast(4), .. new[] { CheckpointPath, SampleMember.Directory.Member + "/journal" }.Where(member.Files.FileExists)];
        string path = paths[random.Next(paths.Length)];
        member.Change(path, bytes =>
        {
            int at = random.Next(bytes.AsSpan().LastIndexOfAnyExcept((byte)0) + 1);
            if (bytes.Length > 0 && random.Next(3) > 0)
                bytes[at] ^= (byte)(1 << random.Next(8));
            else
                member.Disk.Places.Add((path, at));
        });
    }
}
