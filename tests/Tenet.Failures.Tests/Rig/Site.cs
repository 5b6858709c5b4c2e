using Tenet.Client.Calls;
using Tenet.Protocol.Authpb;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Failures.Tests.Rig;

/// <summary>Three members with authentication, and what their operator does. Users are known by their certificates.</summary>
internal sealed class Site : IAsyncDisposable
{
    private const string User = "app";
    private const string Prefix = "app/";

    private readonly TemporaryDirectory _directory = new();
    private readonly ServerBinary _binary;
    private readonly TestAuthority _authority;
    private readonly TestPair _user;
    private string _token = "first";
    private string _data = "data";

    public Site(ServerBinary binary)
    {
        _binary = binary;
        _authority = new TestAuthority(_directory.Path);
        _user = _authority.Issue(User, User);
        TestPair root = _authority.Issue("root", "root");
        Members = [.. Enumerable.Range(1, 3).Select(number => new Member($"m{number}", binary, _authority, root))];
    }

    public IReadOnlyList<Member> Members { get; }

    public bool IsEtcd => _binary.IsEtcd;

    private TenetClient Root => Members.First(static member => member.IsRunning).Root;

    private Kv Keys => Root.WithPrefix(Prefix).Kv;

    /// <summary>A client of the application. Its timeouts are the defaults.</summary>
    public TenetClient NewClient() => new(new TenetClientOptions
    {
        Endpoints = [.. Members.Select(static member => member.Relay.Url)],
        Prefix = Prefix,
        TrustedCaFile = _authority.File,
        CertFile = _user.CertFile,
        KeyFile = _user.KeyFile,
    });

    public async Task FoundAsync()
    {
        await StartMembersAsync();
        foreach (string name in (string[])["root", User])
        {
            await ChangeAsync(() => Root.Auth.AddRoleAsync(name), "already exists");
            await ChangeAsync(() => Root.Auth.AddUserAsync(name), "already exists");
            await ChangeAsync(() => Root.Auth.GrantRoleAsync(name, name));
        }

        await GrantAsync();
        await ChangeAsync(() => Root.Auth.EnableAsync());
    }

    public Task StartMembersAsync() => Task.WhenAll(Members.Where(static member => !member.IsRunning).Select(member => member.StartAsync(ArgumentsOf(member))));

    public void SetRelays(RelayState state)
    {
        foreach (Member member in Members)
            member.Relay.Set(state);
    }

    public Task<Member> LeaderAsync() => Eventually.GetAsync("a member leads", async _ =>
    {
        StatusResponse[] all = await Task.WhenAll(Members.Select(StatusAsync));
        return Members.Where((_, at) => all[at].Leader == all[at].Header.MemberId).FirstOrDefault();
    }, Wait.Limit);

    public Task GrantAsync() => ChangeAsync(() => Root.Auth.GrantPermissionAsync(User, Permission.Types.Type.Readwrite, KeyRange.Prefix(Prefix)));

    public Task RevokeAsync() => ChangeAsync(() => Root.Auth.RevokePermissionAsync(User, KeyRange.Prefix(Prefix)), "not granted");

    /// <summary>A put that timed out at a frozen leader of etcd is applied when that member runs again. The condition keeps it from overwriting a later one.</summary>
    public Task PutAsync(string key, string value) => Wait.UntilAsync(async () =>
    {
        KeyValue? read = await Wait.RepeatAsync(() => Keys.GetAsync(key));
        Condition unchanged = read is null ? Condition.Missing(key) : Condition.Unchanged(read);
        return (await Wait.RepeatAsync(() => Keys.Txn().If(unchanged).Then(Operation.Put(key, value)).CommitAsync())).Succeeded;
    }, $"{key} is {value}");

    /// <summary>Causes exactly one event, even if the call is repeated.</summary>
    public Task<TxnResult> CreateAsync(string key) => Wait.RepeatAsync(() => Keys.Txn().If(Condition.Missing(key)).Then(Operation.Put(key, "")).CommitAsync());

    public Task DeleteAsync(string key) => Wait.RepeatAsync(() => Keys.DeleteAsync(key));

    /// <summary>The read makes the transaction linearizable. Without an operation, a member answers from its own data.</summary>
    public async Task<bool> HoldsAsync(Condition condition) => (await Wait.RepeatAsync(() => Keys.Txn().If(condition).Then(Operation.Get("other")).CommitAsync())).Succeeded;

    /// <summary>The keys below a prefix, the oldest first.</summary>
    public async Task<IReadOnlyList<KeyValue>> ListAsync(string prefix) =>
        (await Wait.RepeatAsync(() => Keys.RangeAsync(KeyRange.Prefix(prefix), new RangeOptions { Sort = SortBy.CreateRevision }))).Items;

    public async Task CompactAsync()
    {
        PutResult last = await AdvanceAsync();
        await ChangeAsync(() => Root.Kv.CompactAsync(last.Revision), "has been compacted");
    }

    /// <summary>Saves a snapshot file. Then it writes so much that the subjects cannot bring a restored cluster to the same revision.</summary>
    public async Task BackUpAsync()
    {
        await AppliedEverywhereAsync();
        await using (FileStream file = File.Create(_directory["backup.db"]))
            await Root.Maintenance.SnapshotAsync(file);
        for (int round = 0; round < 10; round++)
            await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => AdvanceAsync()));
    }

    /// <summary>Prepares the new data directories first, so that the outage is short and leases do not simply expire.</summary>
    public async Task RestoreAsync(RestoreKind kind)
    {
        ResponseHeader before = (await StatusAsync(Members[0])).Header;
        _data = "restored";
        if (kind != RestoreKind.SameClusterId)
            _token = "restored-1";
        string[] bump = kind == RestoreKind.BumpedRevision ? ["--bump-revision=1000000000", "--mark-compacted"] : ["--bump-revision=0"];
        ServerBinary tool = _binary.IsEtcd ? ServerBinary.Native("etcdutl", Binaries.Etcdutl) : Binaries.Built("tenetutl");
        foreach (Member member in Members)
            await Tool.OutputAsync(tool.FileName, [.. tool.Prefix, "snapshot", "restore", _directory["backup.db"], .. ArgumentsOf(member).Identity, .. bump]);
        await Task.WhenAll(Members.Select(static member => member.KillAsync()));
        await StartMembersAsync();

        ResponseHeader after = (await StatusAsync(Members[0])).Header;
        Assert.Equal(kind == RestoreKind.SameClusterId, after.ClusterId == before.ClusterId);
        Assert.Equal(kind == RestoreKind.BumpedRevision, after.Revision >= before.Revision);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (Member member in Members)
            await member.DisposeAsync();
        _authority.Dispose();
        _directory.Dispose();
    }

    private static Task<StatusResponse> StatusAsync(Member member) => Wait.RepeatAsync(() => member.Root.Maintenance.StatusAsync(member.Url));

    private Task<PutResult> AdvanceAsync() => Wait.RepeatAsync(() => Keys.PutAsync("other", ""));

    private MemberArguments ArgumentsOf(Member member) => PlaceOf(member).Among(Members.Select(PlaceOf));

    private MemberArguments PlaceOf(Member member) => new(_directory[$"{member.Name}-{_data}"], member.Url, member.PeerUrl) { Name = member.Name, ClusterToken = _token };

    /// <summary>Makes a change, and waits until all members have applied it.</summary>
    /// <param name="change">The call.</param>
    /// <param name="doneBefore">Words of the refusal which means that an earlier attempt succeeded.</param>
    private async Task ChangeAsync(Func<Task> change, string? doneBefore = null)
    {
        await Eventually.TrueAsync("the operator's change succeeds", async complaint => await Record.ExceptionAsync(change) switch
        {
            null => true,
            CallException refusal when doneBefore is not null && refusal.Message.Contains(doneBefore, StringComparison.Ordinal) => true,
            var failure => complaint.Note(failure.Message),
        }, Wait.Limit);
        await AppliedEverywhereAsync();
    }

    private async Task AppliedEverywhereAsync() => await Task.WhenAll(Members.Select(static member => Wait.RepeatAsync(() => member.Root.Kv.GetAsync("other"))));
}
