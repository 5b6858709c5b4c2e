using Google.Protobuf;
using Tenet.Protocol.Authpb;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Server.Features.Planning;
using Tenet.Server.Plans;
using Tenet.Server.Tests.Support;
using Tenet.State.Auth;

namespace Tenet.Server.Tests.Planning;

public sealed class UserKeeperTests
{
    private static readonly PlannedUser App = new("app", "secret", [new("/app/", Reads: true, Writes: true)]);
    private static readonly PlannedUser Two = new("two", "other", [new("/b/", Reads: false, Writes: true), new("", Reads: true, Writes: false)]);

    /// <summary>The names are from <c>helm template</c> with the chart whose Job made the users. An upgrade must find its roles.</summary>
    [Fact]
    public void Roles_have_the_names_that_the_released_chart_gives_them()
    {
        using TestMember member = AuthTests.Started();
        Assert.Null(Keep(member, App, Two, new("odd", null, [new("/<é&\"\\\t\u2028😀>/", Reads: true, Writes: false)])));
        Assert.Equal(["helm:app:5ea047f0", "helm:odd:2e631d4d", "helm:two:845020fa", "root"], View(member).RoleNames);
    }

    [Fact]
    public void A_user_can_do_what_the_latest_plan_says_and_no_more()
    {
        using TestMember member = AuthTests.Started();
        Keep(member, App, Two);
        Assert.Equal(EtcdErrors.UserNameIsEmpty, member.Refused(() => member.Member.Kv.Put(TestMember.PutRequest("/app/k", ""), member.Call)));
        Assert.Equal(["rw", "", "rw", "r"], [Rights(member, App, "/app/k"), Rights(member, App, "/app0"), Rights(member, Two, "/b/k"), Rights(member, Two, "z")]);

        Keep(member, App with { Permissions = [new("/new/", Reads: false, Writes: true)] }, Two);
        Assert.Equal(["", "w"], [Rights(member, App, "/app/k"), Rights(member, App, "/new/k")]);
        Assert.Equal(3, View(member).RoleNames.Count());
    }

    /// <summary>A grant replaces only the first of the permissions that start at one key.</summary>
    [Fact]
    public void A_permission_that_was_widened_by_hand_is_narrowed_also_behind_another_with_the_same_start()
    {
        using TestMember member = AuthTests.Started();
        PlannedUser reader = App with { Permissions = [new("/app/", Reads: true, Writes: false)] };
        PlannedUser root = new("root", "rootpw", []);
        Keep(member, reader, root);
        string role = View(member).RoleNames.Single(static name => name.StartsWith("helm:app:", StringComparison.Ordinal));
        (ByteString start, ByteString end) = (ByteString.CopyFromUtf8("/app/"), ByteString.CopyFromUtf8("/app0"));
        using TestCall byHand = AuthTests.LogIn(member, root.Name, root.Password!);
        member.Run(member.Member.Auth.RoleRevokePermission(new() { Role = role, Key = start, RangeEnd = end }, byHand));
        member.Run(member.Member.Auth.RoleGrantPermission(new() { Name = role, Perm = new() { Key = start } }, byHand));
        member.Run(member.Member.Auth.RoleGrantPermission(new() { Name = role, Perm = new() { Key = start, RangeEnd = end, PermType = Permission.Types.Type.Readwrite } }, byHand));
        Assert.Equal("rw", Rights(member, reader, "/app/k"));

        Keep(member, reader, root);
        Assert.Equal("r", Rights(member, reader, "/app/k"));
    }

    [Fact]
    public void A_user_that_leaves_the_plan_is_deleted_and_those_made_by_hand_stay()
    {
        using TestMember member = AuthTests.Started();
        AuthTests.Enable(member);
        Keep(member, App);
        Keep(member);
        Assert.Equal(["root", "u"], View(member).UserNames);
        Assert.Equal(["r", "root"], View(member).RoleNames);
        Assert.Equal("rw", Rights(member, new("root", "rootpw", []), "k"));
    }

    [Fact]
    public void A_planned_password_is_enforced_and_none_keeps_the_old_one()
    {
        using TestMember member = AuthTests.Started();
        Keep(member, App with { Password = null });
        Assert.Equal(EtcdErrors.AuthFailed, RefusedLogin(member, ""));
        Keep(member, App with { Password = "first" });
        Keep(member, App);
        Assert.Equal(EtcdErrors.AuthFailed, RefusedLogin(member, "first"));
        Keep(member, App with { Password = null });
        Assert.Equal("rw", Rights(member, App, "/app/k"));
    }

    [Fact]
    public void A_password_that_cannot_be_set_is_reported_and_holds_up_nothing_else()
    {
        using TestMember member = AuthTests.Started();
        member.Run(member.Member.Auth.UserAdd(new AuthUserAddRequest { Name = "two", Options = new() { NoPassword = true } }, member.Call));
        Assert.StartsWith("the user two was made with --no-password", Keep(member, Two));
        Assert.Equal("the password of the user app is not set, because it is longer than 72 bytes", Keep(member, App with { Password = new string('x', 73) }));
        Assert.Equal(["app", "root"], View(member).UserNames);
    }

    [Fact]
    public void Nothing_is_proposed_when_all_is_as_planned()
    {
        using TestMember member = AuthTests.Started();
        PlannedUser[] users = [App, Two, new("twice", null, [new("/t/", Reads: true, Writes: true), new("/t/", Reads: true, Writes: false)]), new("root", "rootpw", [])];
        Keep(member, users);
        member.RunFor(TimeSpan.FromSeconds(1));
        ulong committed = member.Member.Status.CommittedIndex;
        Assert.Null(Keep(member, users));
        Assert.Equal(committed, member.Member.Status.CommittedIndex);
    }

    private static AuthView View(TestMember member) => member.Member.Engine.Data.Auth.Current;

    private static string? Keep(TestMember member, params PlannedUser[] users)
    {
        MemberEngine engine = member.Member.Engine;
        return member.Run(new UserKeeper(engine.Local, engine.Requests, member.Member.Auth, engine.Environment.Secrets).KeepAsync(users));
    }

    private static EtcdError RefusedLogin(TestMember member, string password) =>
        member.Refused(() => member.Member.Auth.Authenticate(new AuthenticateRequest { Name = App.Name, Password = password }, member.Call));

    private static string Rights(TestMember member, PlannedUser user, string key)
    {
        using TestCall call = AuthTests.LogIn(member, user.Name, user.Password!);
        Exception? read = Record.Exception(() => member.Run(member.Member.Kv.Range(AuthTests.Range(key), call)).Dispose());
        Exception? write = Record.Exception(() => member.Run(member.Member.Kv.Put(TestMember.PutRequest(key, ""), call)));
        return (read is null ? "r" : "") + (write is null ? "w" : "");
    }
}
