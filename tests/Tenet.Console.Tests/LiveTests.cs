using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using Microsoft.Playwright;
using Tenet.Client;
using Tenet.Hosting;
using static Microsoft.Playwright.Assertions;

namespace Tenet.WebConsole.Tests;

[Collection(BrowserGroup.Name)]
[Trait("Run", "Long")]
public sealed class LiveTests(Browser browser)
{
    [BrowserFact]
    public async Task Changes_appear_as_they_happen_and_can_be_paused_filtered_and_exported()
    {
        await using TenetMember member = await Browser.StartMemberAsync();
        await using TenetClient client = member.CreateClient();
        await using Window window = await browser.OpenAsync(member.Urls[0], "live");
        await window.SeesAsync("Waiting for changes");
        // The watcher exists when the member counts it.
        await Eventually.TrueAsync("the page watches", () => member.Metrics.Text().Contains("etcd_debugging_mvcc_watcher_total 1\n", StringComparison.Ordinal));
        await client.Kv.PutAsync("/a", "1");
        await client.Kv.PutAsync("/b", "2");
        await client.Kv.DeleteAsync("/a");
        await Expect(window.TableRow("deleted")).ToContainTextAsync("/a");
        await window.Button("Pause").ClickAsync();
        await client.Kv.PutAsync("/c", "3");
        await window.SeesAsync("1 new, held back");
        await Expect(window.TableRow("/c")).ToHaveCountAsync(0);
        await window.Button("Go on").ClickAsync();
        await Expect(window.TableRow("/c")).ToBeVisibleAsync();
        await window.PictureAsync("live");

        await window.Field("Changes that contain").FillAsync("/a");
        await window.SeesAsync("2 changes");
        IDownload file = await window.Page.RunAndWaitForDownloadAsync(() => window.Button("Export").ClickAsync());
        string[] lines = await File.ReadAllLinesAsync(await file.PathAsync());
        Assert.Equal(["created", "deleted"], lines.Select(line => JsonElement.Parse(line).GetProperty("what").GetString()));
    }

    [BrowserFact]
    public async Task Changes_that_were_compacted_are_said_to_be_missing()
    {
        await using TenetMember member = await Browser.StartMemberAsync();
        await using TenetClient client = member.CreateClient();
        for (int i = 0; i < 9; i++)
            await client.Kv.PutAsync("/a", $"{i}");
        await client.Kv.CompactAsync(8);
        await using Window window = await browser.OpenAsync(member.Urls[0], "live");
        await window.Field("Since").FillAsync("2");
        await window.Page.Keyboard.PressAsync("Enter");
        await window.SeesAsync("The changes from revision 2 to 7 were compacted and cannot be shown.");
        await window.SeesAsync("3 changes · some are missing");
        await window.Field("Since").FillAsync("soon");
        await window.Page.Keyboard.PressAsync("Enter");
        await window.SeesAsync("'soon' is not a time such as");
    }

    [BrowserFact]
    public async Task One_click_shows_the_last_minutes_with_their_times_and_another_what_a_change_did()
    {
        const string Key = "/app/a-key-whose-name-is-long/and-has-many-parts/as-those-of-kubernetes-have/limits";
        await using Deployment deployment = await Deployment.StartAsync();
        DateTimeOffset before = DateTimeOffset.UtcNow.AddSeconds(-1);
        await deployment.Client.Kv.PutAsync(Key, """{"max":100,"open":true}""");
        await deployment.Client.Kv.PutAsync(Key, """{"max":250,"open":true}""");
        await deployment.Client.Kv.PutAsync("/hidden", "");
        DateTimeOffset after = DateTimeOffset.UtcNow.AddSeconds(1);
        await using Window window = await deployment.OpenAsync(browser, "live", Deployment.Alice);
        await window.Button("/app/…").ClickAsync();
        await window.SeesAsync("Waiting for changes");
        await window.Button("Last 5 minutes").ClickAsync();
        await window.SeesAsync("2 changes");
        ILocator row = window.TableRow("250");
        await Expect(row.Locator(".time")).ToHaveTextAsync(new Regex(@"\d\d:\d\d:\d\d$"));
        Assert.True(await row.Locator(".name").EvaluateAsync<bool>("cell => cell.scrollWidth <= cell.clientWidth"), "the key is cut");

        await row.ClickAsync();
        ILocator change = window.Card("The chosen change");
        await Expect(change.Locator(".removed")).ToContainTextAsync("\"max\": 100");
        await Expect(change.Locator(".added")).ToContainTextAsync("\"max\": 250");
        Assert.InRange(DateTimeOffset.Parse((await change.Locator("time").GetAttributeAsync("datetime"))!, CultureInfo.InvariantCulture), before, after);
        await change.GetByRole(AriaRole.Link, new() { Name = "Open the key" }).ClickAsync();
        await Expect(window.Page).ToHaveURLAsync($"{deployment.Url}/#keys/{Key}");
    }

    [BrowserAndEtcdFact]
    public async Task With_etcd_only_changes_that_the_page_has_seen_have_a_time()
    {
        await using Deployment deployment = await Deployment.StartEtcdAsync();
        await deployment.Client.Kv.PutAsync("/before", "");
        await using Window window = await deployment.OpenAsync(browser, "live");
        await Expect(window.Button("Last 5 minutes")).ToBeHiddenAsync();
        await window.Field("Since").FillAsync("2");
        await window.Page.Keyboard.PressAsync("Enter");
        await window.SeesAsync("1 change");
        await deployment.Client.Kv.PutAsync("/after", "");
        await Expect(window.TableRow("/after").Locator(".time")).Not.ToBeEmptyAsync();
        await Expect(window.TableRow("/before").Locator(".time")).ToBeEmptyAsync();
        await window.Field("Since").FillAsync("5m");
        await window.Page.Keyboard.PressAsync("Enter");
        await window.SeesAsync("this endpoint keeps no times of revisions");
    }

    [BrowserFact]
    public async Task A_stream_that_a_proxy_holds_back_is_not_taken_for_a_quiet_one()
    {
        await using TenetMember member = await Browser.StartMemberAsync();
        await using Window window = await browser.OpenAsync(member.Urls[0], "cluster");
        await window.Page.RouteAsync("**/v3/watch", _ => { });
        await window.Page.GetByRole(AriaRole.Link, new() { Name = "Live" }).ClickAsync();
        await window.SeesAsync("this stream is held back");
        await window.SeesAsync("proxy_buffering off");
        await Expect(window.Page.GetByText("Waiting for changes")).ToHaveCountAsync(0);
    }

    [BrowserFact]
    public async Task Nothing_is_missed_when_the_leader_dies_and_when_the_member_restarts()
    {
        using TemporaryDirectory directory = new();
        TenetOptions[] options = Browser.ClusterIn(directory);
        TenetMember[] members = await Task.WhenAll(options.Select(one => TenetMember.StartAsync(one)));
        try
        {
            int leader = await Browser.LeaderOfAsync(members);
            int watched = (leader + 1) % 3;
            int other = (leader + 2) % 3;
            await using TenetClient client = new(options[other].Member.AdvertiseClientUrls[0]);
            await using Window window = await browser.OpenAsync(members[watched].Urls[0], "live");
            await window.SeesAsync("Waiting for changes");
            await Eventually.TrueAsync("the page watches", () => members[watched].Metrics.Text().Contains("etcd_debugging_mvcc_watcher_total 1\n", StringComparison.Ordinal));

            members[leader].Member.Fail(new IOException("the disk is gone"));
            await Eventually.TrueAsync("another member leads", () => members[other].Member.Status is { Leader: not 0 } now && now.Leader != members[leader].Member.Status.MemberId);
            await client.Kv.PutAsync("/after-the-leader", "");
            await Expect(window.TableRow("/after-the-leader")).ToBeVisibleAsync();

            await using Window history = await browser.OpenAsync(members[watched].Urls[0], "keys//while-away");
            await history.Page.GetByRole(AriaRole.Tab, new() { Name = "History" }).ClickAsync();
            await history.SeesAsync("The member has reported no change of this key");

            await members[leader].DisposeAsync();
            members[leader] = await TenetMember.StartAsync(options[leader]);
            await members[watched].DisposeAsync();
            await window.SeesAsync("No connection.");
            await client.Kv.PutAsync("/while-away", "");
            members[watched] = await TenetMember.StartAsync(options[watched]);
            await Expect(window.TableRow("/while-away")).ToBeVisibleAsync();
            await window.SeesAsync("2 changes");
            await history.SeesAsync("The first value");
        }
        finally
        {
            await Task.WhenAll(members.Select(member => member.DisposeAsync().AsTask()));
        }
    }
}
