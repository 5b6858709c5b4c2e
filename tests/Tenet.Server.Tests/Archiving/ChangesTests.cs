using Google.Protobuf;
using Tenet.Foundation.Randomness;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Features.Archive;
using Tenet.Server.Features.Journal;
using Tenet.Server.Gate;
using Tenet.Server.Requests;
using Tenet.Server.Tests.Support;
using Tenet.State.Auth;
using static Tenet.Server.Tests.Support.ChangeList;

namespace Tenet.Server.Tests.Archiving;

/// <summary>History/Changes. Most of these members keep no times, so authors and times come from the archive.</summary>
public sealed class ChangesTests : ArchiveTestBase
{
    [Fact]
    public void Any_period_has_the_changes_of_the_model_whatever_is_compacted()
    {
        SeededRandom random = new(1);
        using TestMember member = Started(Store, static options => OftenCopied(options) with { ClientCertAuth = true });
        member.RunFor(Interval);
        Dictionary<string, string> keys = [];
        List<(string Key, string Event, string Author, long Time)> model = [];
        for (int revision = 2; revision <= 60; revision++)
        {
            using TestCall call = new() { Name = $"client{random.Next(5)}" };
            string key = $"k{random.Next(3)}";
            string before = keys.GetValueOrDefault(key, "-");
            keys[key] = before != "-" && random.Chance(0.3) ? "-" : $"v{revision}";
            member.Run(keys[key] == "-"
                ? member.Member.Kv.DeleteRange(new DeleteRangeRequest { Key = ByteString.CopyFromUtf8(key) }, call).AsTask()
                : (Task)member.Member.Kv.Put(TestMember.PutRequest(key, keys[key]), call).AsTask());
            model.Add((key, $"{revision} {key} {before}>{keys[key]}", call.Name, UnixNanos.Of(member.Clock.GetUtcNow())));
            member.Delete("absent");
            if (revision % 17 == 0)
                Compact(member, revision);
            member.RunFor(TimeSpan.FromSeconds(random.Next(4)));
        }

        member.RunFor(Interval);
        ChangeList archived = Of(member, Request(1, 51));
        Assert.Equal(model[..50].Select(static each => each.Author), archived.Authors);
        Assert.All(archived.Revisions.Zip(model), static pair => Assert.InRange(pair.Second.Time - pair.First.UnixNanos, 0, 1_100_000_000));
        long copy = Catalog().Bases.Last(static each => each.Last.Revision < 51).Last.Revision;
        Assert.Equal((51, copy), (Of(member, Request()).Responses[^1].AfterRevision, Of(member, Request(0, 51)).Responses[^1].AfterRevision));
        for (int i = 0; i < 6; i++)
        {
            int after = 1 + random.Next(55);
            int until = Math.Min(60, after + random.Next(60));
            ChangesRequest request = i % 2 == 0 ? Request(after, until, "k1", "") : Request(after, until, "k1", "k2");
            Assert.Equal(model[(after - 1)..(until - 1)].Where(static each => each.Key == "k1").Select(static each => each.Event), Of(member, request).Events);
        }
    }

    [Fact]
    public void A_large_deletion_goes_on_from_the_archive_when_a_compaction_overtakes_the_caller()
    {
        using TestMember member = Started(Store, static options => options with { MaxTransactionOperations = 3_000 });
        member.RunFor(Interval);
        string[] keys = [.. Enumerable.Range(1_000, 3_000).Select(static number => $"k{number}")];
        member.Run(member.Member.Kv.Txn(new TxnRequest { Success = { keys.Select(static key => new RequestOp { RequestPut = TestMember.PutRequest(key, "v") }) } }, member.Call));
        member.Run(member.Member.Kv.DeleteRange(new DeleteRangeRequest { Key = ByteString.CopyFromUtf8("k"), RangeEnd = ByteString.CopyFromUtf8("l") }, member.Call));
        member.Put("k", "last");
        TaskCompletionSource resumed = new();
        ChangeList list = new() { Resumed = resumed.Task };
        using TestCall call = new(member.Member.Engine.Usage);
        Task<ChangeList> reading = list.ReadAsync(member.Member, Request(2), call);
        member.RunUntil(() => list.Revisions.Length > 0);
        Assert.InRange(list.Events.Length, 1, 1_500);
        Assert.True(call.Account.Held > list.Responses[^1].CalculateSize());

        Compact(member, 3);
        member.RunFor(7 * Interval);
        Assert.False(member.Member.Engine.Data.Store.HasCompactionWork);
        resumed.SetResult();
        Finish(member, reading);
        Assert.Equal([.. keys.Select(static key => $"3 {key} v>-"), "4 k ->last"], list.Events);
    }

    [Fact]
    public void The_archive_names_users_and_expiries_and_a_damaged_object_gives_no_changes()
    {
        using TestMember member = Started(Store, static options => options with { BcryptCost = 4 });
        member.RunFor(Interval);
        AuthTests.Enable(member);
        using TestCall root = AuthTests.LogIn(member, "root", "rootpw");
        using TestCall user = AuthTests.LogIn(member, "u", "upw");
        for (int lease = 1; lease <= 2; lease++)
        {
            member.Run(member.Member.Lease.LeaseGrant(new LeaseGrantRequest { ID = lease, TTL = 2 }, user));
            member.Run(member.Member.Kv.Put(TestMember.PutRequest($"a{lease}", "v", lease), user));
        }

        member.Run(member.Member.Lease.LeaseRevoke(new LeaseRevokeRequest { ID = 1 }, root));
        member.Run(member.Member.Kv.Put(TestMember.PutRequest("secret", "v"), root));
        member.RunFor(2 * Interval);
        member.Run(member.Member.Kv.Compact(new CompactionRequest { Revision = 6 }, root));
        Assert.Equal(["u", "u", "root", "LeaseExpired"], Of(member, Request(1, key: "a", end: "b"), root).Authors);
        Assert.All([Request(1), Request(0, 5)], request => Assert.Equal(ArchiveErrors.CompactedIsForRoot, Refusal(member, request, user)));

        ChangeList damaged = new();
        using (Damage(Catalog().Entries.First(static each => each.Last.Revision > 1).ToString(), new SeededRandom(1)))
            Assert.Equal(StatusCode.Aborted, Assert.Throws<RefusalException>(() => member.Run(damaged.ReadAsync(member.Member, Request(1), root))).Error.Code);
        Assert.Empty(damaged.Events);
    }

    [Fact]
    public void Live_changes_that_no_member_has_recorded_get_their_authors_from_the_archive_as_far_as_it_reaches()
    {
        static MemberOptions Configure(MemberOptions options) => options with { ClientCertAuth = true, SnapshotCount = 2 };
        using (TestMember unarchived = TestMember.Started(Disk, Configure))
            PutAs(unarchived, "early");
        using (TestMember unrecorded = Started(Store, Configure))
        {
            unrecorded.RunFor(Interval);
            PutAs(unrecorded, "ann", "bob", "ann", "job");
            unrecorded.RunFor(2 * Interval);
        }

        using TestMember member = TestMember.Started(Disk, Configure, replace: environment => environment with { Archive = Store, KeepsTimes = true });
        PutAs(member, "late");
        ChangeList all = Of(member, new ChangesRequest(Request(1)) { IsLiveOnly = true });
        Assert.Equal(["Unknown", "ann", "bob", "ann", "job", "late"], all.Authors);
        Assert.Equal("no member has recorded them, and the archive begins later", all.Responses[^1].Lack);
        Assert.All(all.Revisions[1..], static each => Assert.NotEqual(0, each.UnixNanos));
        ChangeList some = Of(member, Request(3, 5));
        Assert.Equal(("bob ann", ""), (string.Join(' ', some.Authors), some.Responses[^1].Lack));

        static void PutAs(TestMember member, params string[] authors)
        {
            foreach (string author in authors)
            {
                using TestCall call = new() { Name = author };
                member.Run(member.Member.Kv.Put(TestMember.PutRequest("k", author), call));
                member.RunFor(TimeSpan.FromSeconds(2));
            }
        }
    }

    [Fact]
    public void Without_an_archive_only_live_history_is_given()
    {
        using TestMember member = TestMember.Started();
        Assert.Equal(1, Of(member, Request()).Responses[^1].AfterRevision);
        foreach (string value in Values(4))
            member.Put("k", value);
        Compact(member, 3);
        ChangeList live = Of(member, new ChangesRequest(Request(1)) { IsLiveOnly = true, ValuesUntilRevision = 4 });
        Assert.Equal(["4 k v2>v3", "5 k ->"], live.Events);
        Assert.Equal(3, live.Responses[^1].AfterRevision);
        Assert.Equal(2, Of(member, new ChangesRequest(Request(0, 2)) { IsLiveOnly = true }).Responses[^1].AfterRevision);
        Assert.Equal(ArchiveErrors.NoArchive, Refusal(member, Request(2)));
        Assert.Equal(ArchiveErrors.NoArchive, Refusal(member, Request(0, 3)));
        Assert.Equal(EtcdErrors.FutureRevision, Refusal(member, Request(0, 6)));
        Assert.Equal(JournalErrors.NegativeRevision, Refusal(member, Request(-1)));
    }

    [Fact]
    public void Changes_before_the_archive_are_refused()
    {
        using (TestMember before = TestMember.Started(Disk))
            Compact(before, before.Put("k", "v").Header.Revision);
        using TestMember member = Started();
        PutSpaced(member, "w");
        Assert.All([Request(1), Request(0, 2)], request => Assert.StartsWith("the archive begins later", Refusal(member, request).Message, StringComparison.Ordinal));
    }

    [Fact]
    public void A_user_gets_the_keys_that_it_may_read_and_only_while_it_may()
    {
        using TestMember member = AuthTests.Started();
        member.Put("b", "secret");
        member.Put("a", "v");
        AuthTests.Enable(member);
        using TestCall root = AuthTests.LogIn(member, "root", "rootpw");
        using TestCall user = AuthTests.LogIn(member, "u", "upw");
        ChangeList all = Of(member, Request(), user);
        Assert.Equal((3, true), (Assert.Single(all.Revisions).Revision, all.Responses[^1].IsRestricted));
        Assert.False(Of(member, Request(key: "a", end: ""), user).Responses[^1].IsRestricted);
        Assert.Equal(EtcdErrors.PermissionDenied, Refusal(member, Request(key: "b", end: ""), user));
        Assert.Equal(EtcdErrors.PermissionDenied, Refusal(member, Request(key: "b"), user));
        Assert.Equal(EtcdErrors.UserNameIsEmpty, Refusal(member, Request()));

        Authorization access = member.Member.Engine.Requests.Access;
        OpenCalls open = new(access, hooks: new());
        using OpenCalls.Call stream = open.Add(Routes.Changes, Request(), user);
        AuthView restricted = access.View;
        member.Run(member.Member.Auth.UserGrantRole(new AuthUserGrantRoleRequest { User = "u", Role = "root" }, root));
        AuthView unrestricted = access.View;
        open.Review(restricted, unrestricted);
        Assert.Null(user.Account.ShedReason);
        member.Run(member.Member.Auth.UserRevokeRole(new AuthUserRevokeRoleRequest { Name = "u", Role = "root" }, root));
        open.Review(unrestricted, access.View);
        Assert.Equal(EtcdErrors.PermissionDenied, user.Account.ShedReason);
    }

    [Theory]
    [InlineData("states", true)]
    [InlineData("changes", true)]
    [InlineData("live changes", false)]
    public void A_read_of_the_archive_ends_when_its_user_stops_being_root(string what, bool ends)
    {
        using TestMember member = AuthTests.Started();
        AuthTests.Enable(member);
        using TestCall root = AuthTests.LogIn(member, "root", "rootpw");
        using TestCall user = AuthTests.LogIn(member, "u", "upw");
        member.Run(member.Member.Auth.UserGrantRole(new AuthUserGrantRoleRequest { User = "u", Role = "root" }, root));
        ChangesRequest changes = new(Request(key: "a", end: "")) { IsLiveOnly = what == "live changes" };
        Of(member, changes, user);

        Authorization access = member.Member.Engine.Requests.Access;
        OpenCalls open = new(access, hooks: new());
        using OpenCalls.Call stream = what == "states" ? open.Add(Routes.ArchivedRange, new ArchivedRangeRequest { Key = changes.Key }, user) : open.Add(Routes.Changes, changes, user);
        AuthView before = access.View;
        member.Run(member.Member.Auth.UserRevokeRole(new AuthUserRevokeRoleRequest { Name = "u", Role = "root" }, root));
        open.Review(before, access.View);
        Assert.Equal(ends ? EtcdErrors.PermissionDenied : null, user.Account.ShedReason);
    }

    private static void Compact(TestMember member, long revision) => member.Run(member.Member.Kv.Compact(new CompactionRequest { Revision = revision }, member.Call));

    private static EtcdError Refusal(TestMember member, ChangesRequest request, TestCall? call = null) => Assert.Throws<RefusalException>(() => Of(member, request, call)).Error;
}
