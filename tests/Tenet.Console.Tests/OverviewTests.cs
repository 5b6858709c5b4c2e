using System.Text.RegularExpressions;
using Google.Protobuf;
using Microsoft.Playwright;
using Tenet.Client;
using Tenet.Client.Calls;
using Tenet.Hosting;
using Tenet.Protocol.Tenetpb;
using static Microsoft.Playwright.Assertions;

namespace Tenet.WebConsole.Tests;

/// <summary>What takes the space and who makes the load, asked with TLS and users below a proxy's sub-path.</summary>
[Collection(BrowserGroup.Name)]
[Trait("Run", "Long")]
public sealed class OverviewTests(Browser browser)
{
    private const string Markup = "<img src=x onerror=alert(1)>";

    [BrowserFact]
    public async Task The_console_opens_on_the_overview_which_leads_to_what_takes_the_space()
    {
        await using Deployment deployment = await Deployment.StartAsync(options => options with { ClusterName = "staging" });
        await FillAsync(deployment.Client);
        await using Window window = await deployment.OpenAsync(browser, "");
        await Expect(window.Page).ToHaveTitleAsync("staging · Overview · Tenet");
        await window.SeesAsync("The cluster is healthy");
        await Expect(window.Card("Archive")).ToContainTextAsync("There is no archive.");
        await Expect(window.Card("Elections and healing")).ToContainTextAsync("n1 leads");

        ILocator space = window.Card("Space and writes");
        await Expect(NamesIn(space)).ToHaveTextAsync(["/registry/", "/app/"]);
        await Expect(space).ToContainTextAsync("43 keys");
        await space.GetByRole(AriaRole.Radio, new() { Name = "Most written" }).ClickAsync();
        await Expect(NamesIn(space)).ToHaveTextAsync(["/app/", "/registry/"]);
        await space.GetByRole(AriaRole.Radio, new() { Name = "Most rewritten" }).ClickAsync();
        await Expect(space.Locator("tbody tr").First.Locator("td")).ToHaveTextAsync([new Regex("^/app/counter$"), new(" B$"), new(" k?B$"), new("^50$")]);
        await space.GetByRole(AriaRole.Radio, new() { Name = "Largest keys" }).ClickAsync();
        await Expect(NamesIn(space).First).ToHaveTextAsync($"/registry/secrets/{Markup}");

        await space.GetByRole(AriaRole.Radio, new() { Name = "Largest", Exact = true }).ClickAsync();
        await NamesIn(space).First.ClickAsync();
        await Expect(NamesIn(space)).ToHaveTextAsync(["/registry/pods/", "/registry/secrets/"]);
        await window.Page.GoBackAsync();
        await space.GetByRole(AriaRole.Link, new() { Name = "Browse /app/" }).ClickAsync();
        await Expect(window.Page).ToHaveURLAsync(deployment.Url + "/#keys/?prefix=/app/");
    }

    [BrowserFact]
    public async Task A_flood_is_traced_to_its_prefix_and_its_caller_and_the_alarm_says_what_would_free_how_much()
    {
        await using Deployment deployment = await Deployment.StartAsync(options => options with { Member = options.Member with { QuotaBackendBytes = 1_000_000 } });
        await deployment.Client.Kv.PutAsync("/other/small", "1");
        await using Window window = await deployment.OpenAsync(browser, "overview");
        await Expect(NamesIn(window.Card("Space and writes"))).ToHaveTextAsync(["/other/small"]);
        await using TenetClient alice = deployment.CreateClient(Deployment.Alice);
        await Assert.ThrowsAnyAsync<NoSpaceException>(async () =>
        {
            for (int i = 0; i < 10_000; i++)
                await alice.Kv.PutAsync($"/app/flood/{i}", new string('x', 20_000));
        });

        await Expect(window.Card("Health")).ToContainTextAsync("The alarm NOSPACE is raised");
        await Expect(window.Page.Locator(".health")).ToHaveTextAsync("Out of space");
        await Expect(window.Page.Locator(".remedies li").First).ToHaveTextAsync(new Regex(@"^Held by /app/flood/ \([\d,]+ keys\)[\d.]+ [kM]B$"));
        await Expect(window.Card("Slow and failed calls").GetByRole(AriaRole.Listitem).Filter(new() { HasText = "database space exceeded" }))
            .ToContainTextAsync(new Regex("KV/Put /app/flood/.*user alice at n1"));

        // Rates are those of the last seconds, so she goes on.
        ILocator hers = window.Card("Heaviest callers").GetByRole(AriaRole.Row).Filter(new() { HasText = "user alice" });
        await Eventually.TrueAsync("alice is among the callers", async _ => await alice.Kv.GetAsync("/app/flood/0") is not null && await hers.CountAsync() == 1);
    }

    [BrowserFact]
    public async Task Growth_is_a_warning_that_names_its_prefix_and_quotas_show_their_fill()
    {
        await using Deployment deployment = await Deployment.StartAsync();
        await FillAsync(deployment.Client);
        PrefixQuota quota = new() { Prefix = ByteString.CopyFromUtf8("/app/"), Keys = 8 };
        await deployment.Client.Invoker.UnaryAsync(ClientMethod.Of<PrefixQuota, QuotaList>("/tenetpb.Quotas/Set"), quota, CallOptions.None, default);
        await using Window window = await deployment.OpenAsync(browser, "overview");
        await Expect(window.TableRow("2 of 8")).ToHaveTextAsync(new Regex("^/app/.*25 %$"));
        await Expect(window.Card("Space and writes")).ToContainTextAsync("The growth of live data is not known yet");
        await window.PictureAsync("quotas");

        // A real forecast takes days. The page gets one as from an older member, which gives no report.
        await window.Page.RouteAsync("**/tenet/status/report", route => route.FulfillAsync(new() { Status = 404 }));
        string growth = $$"""{"is_known":true,"bytes_per_day":"5000000","days_left":"9","prefix":"{{ByteString.CopyFromUtf8(Markup).ToBase64()}}"}""";
        await window.Page.RouteAsync("**/tenet/usage/space", route => route.FulfillAsync(new() { Body = $$"""{"header":{},"growth":{{growth}} }""" }));
        await window.Page.EvaluateAsync("dispatchEvent(new CustomEvent('signed-in'))");

        await Expect(window.Page.Locator(".health")).ToHaveTextAsync("Live data grows");
        await Expect(window.Card("Health")).ToContainTextAsync($"MB a day, mostly below {Markup}, and fills the quota in about 9 days.");
    }

    [BrowserFact]
    public async Task A_full_prefix_is_a_problem_and_its_bar_has_that_colour()
    {
        await using Deployment deployment = await Deployment.StartAsync();
        await deployment.Client.Kv.PutAsync($"/{Markup}/a", "1");
        PrefixQuota quota = new() { Prefix = ByteString.CopyFromUtf8($"/{Markup}/"), Keys = 1 };
        await deployment.Client.Invoker.UnaryAsync(ClientMethod.Of<PrefixQuota, QuotaList>("/tenetpb.Quotas/Set"), quota, CallOptions.None, default);
        await using Window window = await deployment.OpenAsync(browser, "overview");

        await Expect(window.Card("Health")).ToContainTextAsync($"A prefix is full/{Markup}/ has 1 key");
        string red = await window.Page.Locator(".finding[data-level=bad] .icon").EvaluateAsync<string>("sign => getComputedStyle(sign).color");
        await Expect(window.TableRow("1 of 1").Locator(".share > span")).ToHaveCSSAsync("background-color", red);
        await window.PictureAsync("full-prefix");
    }

    [BrowserFact]
    public async Task A_limited_user_sees_her_own_keys_and_is_told_what_only_root_may_see()
    {
        await using Deployment deployment = await Deployment.StartAsync();
        await FillAsync(deployment.Client);
        await using Window window = await deployment.OpenAsync(browser, "overview", Deployment.Alice);
        await window.SeesAsync("The cluster is healthy");
        ILocator space = window.Card("Space and writes");
        await Expect(space).ToContainTextAsync("Only the keys that alice may read are counted.");
        await Expect(NamesIn(space)).ToHaveTextAsync(["/app/counter", "/app/name"]);
        foreach (string card in new[] { "Heaviest callers", "Slow and failed calls", "Archive", "Elections and healing" })
            await Expect(window.Card(card)).ToContainTextAsync("Only root may see");
        await Expect(window.Page.Locator("body")).Not.ToContainTextAsync("registry");
    }

    [BrowserAndEtcdFact]
    public async Task The_space_of_etcd_is_counted_page_by_page_after_a_click()
    {
        await using Deployment deployment = await Deployment.StartEtcdAsync();
        await FillAsync(deployment.Client);
        await using Window window = await deployment.OpenAsync(browser, "overview");
        await window.SeesAsync("The cluster is healthy");
        foreach (string card in new[] { "Heaviest callers", "Slow and failed calls", "Archive", "Elections and healing" })
            await Expect(window.Card(card)).ToContainTextAsync("etcd and older members of Tenet do not tell");

        // The first call counts, the second brings a page, and the third waits here.
        int calls = 0;
        TaskCompletionSource seen = new();
        await window.Page.RouteAsync("**/v3/kv/range", async route =>
        {
            if (Interlocked.Increment(ref calls) == 3)
                await seen.Task;
            await route.ContinueAsync();
        });
        await window.Button("Count the keys").ClickAsync();
        await window.SeesAsync("16 of 43 keys read");
        long revision = (await deployment.Client.Kv.PutAsync("/app/name", "shop")).Revision;
        await deployment.Client.Kv.CompactAsync(revision);
        seen.SetResult();

        ILocator space = window.Card("Space and writes");
        await Expect(space.Locator("tbody td:not(.action)")).ToHaveTextAsync(["/registry/", "41", "51 kB", "41", "/app/", "2", "27 B", "51"]);
        await Expect(space).ToContainTextAsync("A compaction made the count go on at a later revision. This server does not tell what its history takes.");
        await NamesIn(space).First.ClickAsync();
        await Expect(NamesIn(space)).ToHaveTextAsync(["/registry/pods/", "/registry/secrets/"]);

        await using Window hers = await deployment.OpenAsync(browser, "overview", Deployment.Alice);
        await Expect(hers.Card("Health")).ToContainTextAsync("This cluster tells only root how its members are.");
        await hers.Button("Count the keys").ClickAsync();
        await Expect(NamesIn(hers.Card("Space and writes"))).ToHaveTextAsync(["/app/counter", "/app/name"]);
        await hers.SeesAsync("Only the keys that alice may read are counted.");
    }

    [BrowserFact]
    public async Task A_count_that_waits_or_fails_is_not_taken_for_an_empty_one()
    {
        await using TenetMember member = await Browser.StartMemberAsync();
        await using Window window = await browser.OpenAsync(member.Urls[0], "overview");
        ILocator space = window.Card("Space and writes");
        await Expect(space).ToContainTextAsync("There are no keys.");
        TaskCompletionSource<IRoute> asked = new();
        await window.Page.RouteAsync("**/usage/space", route => asked.SetResult(route), new() { Times = 1 });
        await window.Button("Count again (r)").ClickAsync();
        await Expect(space).ToContainTextAsync("Counting…");
        await (await asked.Task).FulfillAsync(new() { Status = 503, Body = """{"code":14,"message":"the member is busy"}""" });
        await Expect(space).ToContainTextAsync("Cannot tell. The member is busy.");
        await window.Button("Try again").ClickAsync();
        await Expect(space).ToContainTextAsync("There are no keys.");
    }

    private static ILocator NamesIn(ILocator card) => card.Locator("tbody td:first-child a");

    /// <summary>The larger prefix has 41 keys, and the one with more writes has two.</summary>
    private static async Task FillAsync(TenetClient client)
    {
        await Task.WhenAll(Enumerable.Range(0, 40).Select(i => client.Kv.PutAsync($"/registry/pods/{(i % 2 == 0 ? "shop" : "bank")}/{i:00}", new string('p', 1000))));
        await client.Kv.PutAsync($"/registry/secrets/{Markup}", new string('s', 10_000));
        await client.Kv.PutAsync("/app/name", "shop");
        await Task.WhenAll(Enumerable.Range(10, 50).Select(i => client.Kv.PutAsync("/app/counter", $"{i}")));
    }
}
