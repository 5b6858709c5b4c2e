using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Microsoft.Playwright;
using Tenet.Archive;
using Tenet.Client;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Foundation.Files.Simulation;
using Tenet.Hosting;
using Tenet.Protocol.Etcdserverpb;
using Tenet.State.Apply;
using static Microsoft.Playwright.Assertions;

namespace Tenet.WebConsole.Tests;

/// <summary>Is the cluster well, and if not, why.</summary>
[Collection(BrowserGroup.Name)]
[Trait("Run", "Long")]
public sealed class HealthTests(Browser browser)
{
    [BrowserFact]
    public async Task A_cluster_that_loses_one_member_after_another_is_never_called_healthy()
    {
        using TemporaryDirectory directory = new();
        TenetMember[] members = await Task.WhenAll(Browser.ClusterIn(directory).Select(one => TenetMember.StartAsync(one)));
        try
        {
            await Browser.LeaderOfAsync(members);
            await using Window window = await browser.OpenAsync(members[0].Urls[0], "overview");
            ILocator health = window.Page.Locator(".health");
            await Expect(health).ToHaveTextAsync("Healthy");
            await Expect(window.Card("Heaviest callers")).ToContainTextAsync("at 3 members");
            await Expect(window.Card("Elections and healing")).ToContainTextAsync("seen by m1, m2 and m3");

            await members[2].StopAsync();
            await Expect(health).ToHaveTextAsync("m3 does not answer");
            await Expect(window.Card("Health")).ToContainTextAsync("2 of 3 voters answer. One more failure stops all writes.");
            await Expect(window.Card("Heaviest callers")).ToContainTextAsync("Not all members are included: m3 did not answer.");
            await Expect(window.Card("Archive")).ToContainTextAsync("Cannot tell.");

            await members[1].StopAsync();
            await Expect(window.Card("Health").GetByRole(AriaRole.Heading)).ToHaveTextAsync(["No leader", "m2 and m3 do not answer"]);

            await members[0].StopAsync();
            await Expect(health).ToHaveTextAsync("Cannot tell");
            await Expect(window.Card("Members")).ToContainTextAsync("Cannot tell");
        }
        finally
        {
            await Task.WhenAll(members.Select(member => member.DisposeAsync().AsTask()));
        }
    }

    [BrowserTheory]
    [InlineData(QuotaMode.File, "Near the quota")]
    [InlineData(QuotaMode.InUse, "Healthy")]
    public async Task Free_pages_are_near_the_quota_only_where_they_count(QuotaMode mode, string afterCompaction)
    {
        await using Deployment deployment = await Deployment.StartAsync(options => options with
        {
            Member = options.Member with { QuotaBackendBytes = 4_000_000, QuotaMode = mode, BackendBatchLimit = 1 },
        });
        TenetClient client = deployment.Client;
        for (int i = 0; await BytesInUseAsync() < 3_300_000; i++)
            await client.Kv.PutAsync($"/flood/{i}", new string('x', 20_000));
        await using Window window = await deployment.OpenAsync(browser, "overview");
        await Expect(window.Card("Health")).ToContainTextAsync(new Regex(@"^Near the quotaThe database of n1 has 3\.\d MB of 4\.0 MB"));
        await Expect(window.Page.Locator(".tile .share")).ToHaveAttributeAsync("data-level", "warn");

        await client.Kv.DeleteAsync(KeyRange.Prefix("/flood/"));
        await client.Kv.CompactAsync(await client.RevisionAsync(), physical: true);
        await Eventually.TrueAsync("the pages are free", async _ =>
        {
            await client.Kv.PutAsync("/kept/last", "");
            return await BytesInUseAsync() < 1_000_000;
        });
        await using Window later = await deployment.OpenAsync(browser, "overview");
        await Expect(later.Page.Locator(".health")).ToHaveTextAsync(afterCompaction);

        async Task<long> BytesInUseAsync() => (await client.Invoker.UnaryAsync(MaintenanceMethods.Status, new(), CallOptions.None)).DbSizeInUse;
    }

    [BrowserFact]
    public async Task The_alarm_CORRUPT_is_shown_until_it_is_cleared()
    {
        await using Deployment deployment = await Deployment.StartAsync();
        await using Window window = await deployment.OpenAsync(browser, "overview");
        await window.SeesAsync("The cluster is healthy");
        AlarmRequest alarm = new() { Action = AlarmRequest.Types.AlarmAction.Activate, Alarm = AlarmType.Corrupt, MemberID = deployment.Member.Member.Status.MemberId };
        await deployment.Client.Invoker.UnaryAsync(MaintenanceMethods.Alarm, alarm, CallOptions.None);
        await Expect(window.Card("Health").GetByRole(AriaRole.Heading).First).ToHaveTextAsync("Members have different data");
        await deployment.Client.Maintenance.DisarmAsync(new() { Alarm = alarm.Alarm, MemberID = alarm.MemberID });
        await window.SeesAsync("The cluster is healthy");
    }

    [BrowserFact]
    public async Task A_member_that_has_lost_its_disk_is_healing_and_is_not_to_be_replaced_by_hand()
    {
        using TemporaryDirectory directory = new();
        TenetOptions[] options = Browser.ClusterIn(directory);
        TenetMember[] members = await Task.WhenAll(options.Select(one => TenetMember.StartAsync(one)));
        try
        {
            await Browser.LeaderOfAsync(members);
            await using Window window = await browser.OpenAsync(members[0].Urls[0], "overview");
            await window.SeesAsync("The cluster is healthy");
            await members[2].DisposeAsync();
            Directory.Delete(directory["m3"], recursive: true);
            Task<TenetMember> healing = TenetMember.StartAsync(options[2]);

            await Expect(window.Card("Health").GetByRole(AriaRole.Heading)).ToHaveTextAsync(["m3 is healing"]);
            await Expect(window.Card("Health")).ToContainTextAsync("One more failure stops all writes.");
            await Expect(window.Card("Health")).Not.ToContainTextAsync("member replace");
            members[2] = await healing;
            await window.SeesAsync("The cluster is healthy");
        }
        finally
        {
            await Task.WhenAll(members.Select(member => member.DisposeAsync().AsTask()));
        }
    }

    /// <summary>Some states take too long to bring about, so the answers of m3 are changed on their way. It gives no report, like an older member.</summary>
    [BrowserFact]
    public async Task Each_complaint_of_another_member_is_named()
    {
        using TemporaryDirectory directory = new();
        TenetMember[] members = await Task.WhenAll(Browser.ClusterIn(directory).Select(one => TenetMember.StartAsync(one)));
        try
        {
            await Browser.LeaderOfAsync(members);

            // A leader that says that it knows no leader is not cut off: nobody leads then.
            await Eventually.TrueAsync("m3 follows", async _ =>
            {
                await members[2].Member.HandOverAsync();
                return !members[2].Member.Status.IsLeader;
            });
            await using Window window = await browser.OpenAsync(members[0].Urls[0], "overview");
            string path = $"**/console/at/{members[2].Member.Status.MemberId}/v3/maintenance/status";
            await window.Page.RouteAsync(path.Replace("maintenance/status", "tenet/status/report", StringComparison.Ordinal), route => route.FulfillAsync(new() { Status = 404 }));
            foreach ((string change, string[] titles) in new (string, string[])[]
            {
                ("""{"raftAppliedIndex":"9000"}""", ["m1 is behind", "m2 is behind"]),
                ("""{"dbSize":"900","dbSizeQuota":"1000"}""", ["Near the quota"]),
                ("""{"leader":"0","errors":["etcdserver: no leader"]}""", ["m3 is cut off"]),
                ("""{"errors":["memberID:1 alarm:CORRUPT ","healing: comparing"]}""", ["Members have different data", "m3 is healing"]),
                ("""{"errors":["healing: needs-operator"]}""", ["m3 cannot heal"]),
                ("""{"errors":["member m4 heals: needs-operator"]}""", ["m4 cannot heal"]),
                ("""{"errors":["something new"]}""", ["m3 reports an error"]),
                ("""{"header":{"member_id":"1"}}""", ["Cannot tell"]),
                ("{}", ["The cluster is healthy"]),
            })
            {
                await window.Page.RouteAsync(path, route => AnswerAsync(route, change));
                await window.Page.Keyboard.PressAsync("r");
                await Expect(window.Card("Health").Locator(".finding:not([data-level=info]) h2")).ToHaveTextAsync(titles);
            }

            await Expect(window.Card("Health")).ToContainTextAsync("Not all was checked");

            // A member that has restarted does not know the page's token.
            await window.Page.RouteAsync(path, route => route.FulfillAsync(new() { Status = 401, Body = """{"code":16,"message":"etcdserver: invalid auth token"}""" }));
            await window.Page.Keyboard.PressAsync("r");
            await Expect(window.Card("Health")).ToContainTextAsync("m3 cannot be asked. It does not accept your sign-in");
            await Expect(window.Page.GetByRole(AriaRole.Dialog)).ToHaveCountAsync(0);
            await Expect(window.Button("Sign in")).ToBeVisibleAsync();
            await window.Page.UnrouteAllAsync(new() { Behavior = UnrouteBehavior.IgnoreErrors });
        }
        finally
        {
            await Task.WhenAll(members.Select(member => member.DisposeAsync().AsTask()));
        }
    }

    [BrowserFact]
    public async Task The_archive_shows_its_last_proof_and_its_problems()
    {
        SimFileSystem disk = new();
        disk.CreateDirectory("/archive");
        await using Deployment deployment = await Deployment.StartAsync(options => options with
        {
            Archive = new DirectoryStore(disk, "/archive"),
            Member = options.Member with { ArchiveInterval = TimeSpan.FromSeconds(1) },
        });
        await deployment.Client.Kv.PutAsync("/app/name", "shop");
        await using Window window = await deployment.OpenAsync(browser, "overview");
        ILocator archive = window.Card("Archive");
        await Expect(archive).ToContainTextAsync(new Regex(@"Archived up to\d+ s agorevision 2Last proof\d+ s ago"));
        await Expect(archive).ToContainTextAsync("Written by n1 to /archive, not encrypted.");
        await Expect(window.Page.Locator(".health")).ToHaveTextAsync("Healthy");

        disk.DeleteDirectory("/archive");
        await deployment.Client.Kv.PutAsync("/app/name", "bank");
        await Expect(window.Page.Locator(".health")).ToHaveTextAsync("The archive is not well");
        await Expect(archive.Locator("[data-level=warn]").First).ToBeVisibleAsync();
    }

    [BrowserFact]
    public async Task An_archive_in_a_directory_of_each_machine_is_not_well()
    {
        using TemporaryDirectory directory = new();
        TenetMember[] members = await Task.WhenAll(Browser.ClusterIn(directory).Select(one =>
        {
            SimFileSystem disk = new();
            disk.CreateDirectory("/archive");
            return TenetMember.StartAsync(one with { Archive = new DirectoryStore(disk, "/archive"), Member = one.Member with { ArchiveInterval = TimeSpan.FromSeconds(1) } });
        }));
        try
        {
            await Browser.LeaderOfAsync(members);
            await using Window window = await browser.OpenAsync(members[0].Urls[0], "overview");
            await Expect(window.Card("Archive").GetByText("could not continue the archive: it does not find the writer's last objects")).ToHaveCountAsync(2);
            await Expect(window.Card("Health")).ToContainTextAsync("A directory must be shared by their machines.");
            await members[2].StopAsync();
            await Expect(window.Card("Archive")).ToContainTextAsync("Cannot tell whether m3 could continue the archive.");
        }
        finally
        {
            await Task.WhenAll(members.Select(member => member.DisposeAsync().AsTask()));
        }
    }

    [BrowserFact]
    public async Task A_standby_is_named_with_its_version_and_cannot_be_promoted_also_on_its_own_page()
    {
        using TemporaryDirectory directory = new();
        TenetOptions[] options = Browser.ClusterIn(directory);
        Server.InitialMember[] places = [.. options[0].Member.InitialCluster];
        await using TenetMember voter = await TenetMember.StartAsync(options[0] with { Member = options[0].Member with { InitialCluster = places[..1] } });
        await using TenetClient client = voter.CreateClient();
        await client.Invoker.UnaryAsync(ClusterMethods.MemberAdd, new() { IsLearner = true, PeerURLs = { places[1].PeerUrls } }, CallOptions.None);
        Server.MemberOptions joining = options[1].Member with { InitialCluster = places[..2], InitialClusterState = Server.InitialClusterState.Existing, IsStandby = true };
        await using TenetMember standby = await TenetMember.StartAsync(options[1] with { Member = joining });
        foreach (TenetMember member in new[] { voter, standby })
        {
            await using Window window = await browser.OpenAsync(member.Urls[0], "cluster");
            await Expect(window.Page.Locator(".health")).ToHaveTextAsync("Healthy");
            await Expect(window.TableRow("m2")).ToContainTextAsync($"standbyTenet {Foundation.ProductVersion.Text}");
            if (member != voter)
                continue;
            await window.Button("Maintain m2").ClickAsync();
            await Expect(window.Page.GetByRole(AriaRole.Menuitem)).ToHaveTextAsync(["Defragment…", "Remove…"]);
        }
    }

    /// <summary>Answers with the member's own answer, in which some fields are replaced.</summary>
    private static async Task AnswerAsync(IRoute route, string change)
    {
        JsonNode status = JsonNode.Parse(await (await route.FetchAsync()).TextAsync())!;
        foreach ((string name, JsonNode? value) in JsonNode.Parse(change)!.AsObject())
            status[name] = value!.DeepClone();
        await route.FulfillAsync(new() { Body = status.ToJsonString() });
    }
}
