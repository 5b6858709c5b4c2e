using Google.Protobuf;
using Tenet.Protocol.Authpb;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Tests.Support;

namespace Tenet.Server.Tests;

public sealed class SpaceTests
{
    [Fact]
    public void A_full_member_tells_what_takes_its_space()
    {
        using TestMember member = TestMember.Started(configure: static options => options with { QuotaBackendBytes = 1 << 20 });
        member.Put("/config/a", "small");
        int attempts = 0;
        while (Record.Exception(() => member.Put($"/flood/{attempts++}", new string('v', 50_000))) is null)
            member.RunFor(TimeSpan.FromMilliseconds(200));

        SpaceResponse space = Space(member, member.Call);

        Assert.True(space.HasNoSpaceAlarm);
        Assert.Equal(1 << 20, space.QuotaBytes);
        Assert.InRange(space.DatabaseBytesInUse, space.Total.LiveBytes / 2, space.DatabaseBytes);
        Assert.Equal(["/flood/", "/config/"], Names(space.Prefixes));
        RangeResponse stored = member.Range(AuthTests.Range("/flood/", "/flood0"));
        Assert.Equal((stored.Count, stored.Kvs.Sum(static kv => kv.CalculateSize())), (space.Bulk.Keys, space.Bulk.LiveBytes));
        Assert.Equal(stored.Header, space.Header);

        member.Run(member.Member.Kv.DeleteRange(new() { Key = space.Bulk.Name, RangeEnd = ByteString.CopyFromUtf8("/flood0") }, member.Call));
        member.Run(member.Member.Kv.Compact(new() { Revision = space.Header.Revision + 1, Physical = true }, member.Call));
        Assert.InRange(Space(member, member.Call).DatabaseBytesInUse, 1, 100_000);
    }

    [Fact]
    public void A_user_gets_the_answer_of_a_store_that_has_only_the_keys_that_they_may_read()
    {
        using TestMember member = AuthTests.Started();
        foreach (string key in (string[])["a/x/1", "a/y/1", "c/one", "e/1", "zz/1", "a/x/1"])
            member.Put(key, "readable");
        SpaceResponse[] expected = [Space(member, member.Call), Space(member, member.Call, "c/"), Space(member, member.Call, "z")];
        foreach (string key in (string[])["0/secret", "b", "c/one/secret", "c/two", "d/written", "z/secret", "b"])
            member.Put(key, new string('s', 1_000));
        AuthTests.Enable(member);
        using (TestCall root = AuthTests.LogIn(member, "root", "rootpw"))
        {
            Grant(member, root, Permission.Types.Type.Read, "c/one", "");
            Grant(member, root, Permission.Types.Type.Write, "d", "e");
            Grant(member, root, Permission.Types.Type.Read, "e", "f");
            Grant(member, root, Permission.Types.Type.Read, "zz", "\0");
        }

        using TestCall user = AuthTests.LogIn(member, "u", "upw");
        SpaceResponse[] seen = [Space(member, user), Space(member, user, "c/"), Space(member, user, "z")];

        foreach (SpaceResponse space in expected)
        {
            (space.Header, space.IsRestricted, space.Growth, space.Decision) = (seen[0].Header, true, null, null);
            (space.DatabaseBytes, space.DatabaseBytesInUse, space.QuotaBytes) = (0, 0, 0);
        }

        Assert.Equal(expected, seen);
        Assert.False(Space(member, user, "a/").IsRestricted);
        Assert.Equal(EtcdErrors.PermissionDenied, Refusal(member, user, new() { Prefix = ByteString.CopyFromUtf8("d/") }));
        Assert.Equal(EtcdErrors.UserNameIsEmpty, Refusal(member, member.Call, new()));
        using TestCall administrator = AuthTests.LogIn(member, "root", "rootpw");
        Assert.True(Space(member, administrator) is { IsRestricted: false, Total.Keys: 11, DatabaseBytes: > 0 });
    }

    [Fact]
    public void Requests_beyond_the_limits_are_refused_with_the_limit()
    {
        using TestMember member = TestMember.Started();

        Assert.Equal(new EtcdError(StatusCode.InvalidArgument, "tenet: the depth must be between 1 and 8"), Refusal(member, member.Call, new() { Depth = 9 }));
        Assert.Contains("limit", Refusal(member, member.Call, new() { Limit = -1 }).Message);
        Assert.Contains("1024 bytes", Refusal(member, member.Call, new() { Prefix = ByteString.CopyFrom(new byte[1_025]) }).Message);
        Assert.Contains("16 bytes", Refusal(member, member.Call, new() { Separator = ByteString.CopyFrom(new byte[17]) }).Message);
        Assert.Equal(new SpaceRow(), member.Run(member.Member.CallAsync(Routes.Space, new() { Limit = int.MaxValue }, member.Call)).Total);
    }

    private static SpaceResponse Space(TestMember member, TestCall call, string prefix = "") =>
        member.Run(member.Member.CallAsync(Routes.Space, new() { Prefix = ByteString.CopyFromUtf8(prefix) }, call));

    private static EtcdError Refusal(TestMember member, TestCall call, SpaceRequest request) => member.Refused(() => member.Member.CallAsync(Routes.Space, request, call));

    private static IEnumerable<string> Names(IEnumerable<SpaceRow> rows) => rows.Select(static row => row.Name.ToStringUtf8());

    private static void Grant(TestMember member, TestCall root, Permission.Types.Type type, string key, string end)
    {
        Permission permission = new() { PermType = type, Key = ByteString.CopyFromUtf8(key), RangeEnd = ByteString.CopyFromUtf8(end) };
        member.Run(member.Member.Auth.RoleGrantPermission(new() { Name = "r", Perm = permission }, root));
    }
}
