using System.Text.RegularExpressions;
using Microsoft.Playwright;
using Tenet.Hosting;
using static Microsoft.Playwright.Assertions;

namespace Tenet.WebConsole.Tests;

/// <summary>Changes of many keys that do not go through. A plan that fits no request has 128 keys written with each.</summary>
[Collection(BrowserGroup.Name)]
[Trait("Run", "Long")]
public sealed class StoppedPlanTests(Browser browser) : MemberTestBase(browser)
{
    [BrowserFact]
    public async Task A_key_that_changed_after_the_preview_stops_the_run_and_is_never_touched()
    {
        await using Window window = await PreviewDeletionAsync();
        await Store.Kv.PutAsync("/a/150", "newer");
        await Store.Kv.PutAsync("/a/new", "unseen");
        await window.InDialog("Delete").ClickAsync();
        await window.CountsAsync("128 of 300 done");
        await Expect(window.Dialog().Locator(".plan-group > summary")).ToHaveTextAsync(["1 skipped, because they changed after the preview", "128 done", "171 not done"]);
        await window.SeesAsync("/a/150");
        Assert.Equal(174, (await Store.ContentAsync()).Length);

        await window.InDialog("Go on without changed keys").ClickAsync();
        await window.CountsAsync("299 of 300 done");
        await Store.HoldsAsync("/a/150=newer", "/a/new=unseen", "/b=");
    }

    [BrowserFact]
    public async Task A_plan_that_fits_a_request_stops_before_its_first_write()
    {
        await using Window window = await PreviewDeletionAsync(fitsRequest: true);
        await Store.Kv.PutAsync("/a/150", "newer");
        long revision = await Store.RevisionAsync();
        await window.InDialog("Delete").ClickAsync();
        await window.CountsAsync("0 of 300 done");
        await window.InDialog("Go on without changed keys").ClickAsync();
        await window.CountsAsync("299 of 300 done");
        await Store.HoldsAsync("/a/150=newer", "/b=");
        Assert.Equal(revision + 1, await Store.RevisionAsync());
    }

    [BrowserTheory]
    [InlineData(true, "256 to create")]
    [InlineData(false, "128 to create")]
    public async Task A_write_without_an_answer_is_called_uncertain_and_Undo_finds_out(bool arrives, string undone)
    {
        await using Window window = await PreviewDeletionAsync();
        string[] before = await Store.ContentAsync();
        int writes = 0;
        await window.Page.RouteAsync("**/console/undo/write", async route =>
        {
            if (++writes != 2)
            {
                await route.ContinueAsync();
                return;
            }

            if (arrives)
                await route.FetchAsync();
            await route.AbortAsync();
        });
        await window.InDialog("Delete").ClickAsync();
        await window.SeesAsync("Stopped: The member does not answer.");
        await Expect(window.Dialog().Locator(".plan-group > summary")).ToHaveTextAsync(["128 not confirmed, so perhaps done", "128 done", "44 not done"]);
        await window.InDialog("Undo…").ClickAsync();
        await window.AcceptAsync(undone, "Undo");
        await Store.HoldsAsync(before);
    }

    [BrowserFact]
    public async Task Stop_waits_for_the_transaction_that_is_under_way_and_the_run_can_go_on()
    {
        await using Window window = await PreviewDeletionAsync();
        TaskCompletionSource isStopped = new();
        await window.Page.RouteAsync("**/console/undo/write", async route =>
        {
            await isStopped.Task;
            await route.ContinueAsync();
        });
        await window.InDialog("Delete").ClickAsync();
        await window.SeesAsync("Writing: 0 of 300 keys");
        await window.InDialog("Stop").ClickAsync();
        isStopped.SetResult();
        await window.CountsAsync("128 of 300 done");
        Assert.Equal(173, (await Store.ContentAsync()).Length);
        await window.InDialog("Go on").ClickAsync();
        await window.SeesAsync("Deleted 300 keys");
        await Store.HoldsAsync("/b=");
    }

    [BrowserFact]
    public async Task A_rollback_goes_on_past_a_changed_key_as_tenetctl_does()
    {
        await Store.PutAllAsync(300, i => $"/a/{i:000}");
        await Store.Kv.DeleteAsync(Client.KeyRange.All);
        await using Window window = await OpenAsync();
        await window.OpenRollbackAsync("/a/", "4");
        await window.CountsAsync("300 to create");
        await Store.Kv.PutAsync("/a/007", "newer");
        await window.InDialog("Roll back").ClickAsync();
        await window.CountsAsync("299 of 300 done");
        await Store.HoldsAsync([.. Enumerable.Range(0, 300).Select(i => i == 7 ? "/a/007=newer" : $"/a/{i:000}={i}")]);
    }

    [BrowserFact]
    public async Task Neither_a_rename_nor_its_undo_writes_half_of_a_move()
    {
        await Store.PutAllAsync(3, i => $"/old/{i}");
        await using Window window = await OpenAsync("keys/?prefix=/old/");
        await window.SeesAsync("3 keys at revision");
        await window.ChooseAsync("More for this folder", "Rename the folder…");
        await window.Field("New name").FillAsync("/new/");
        await window.CountsAsync("3 to delete, 3 to create");
        await Store.Kv.PutAsync("/new/0", "taken");
        await window.InDialog("Rename").ClickAsync();
        await window.InDialog("Go on without changed keys").ClickAsync();
        await window.CountsAsync("2 of 3 done");
        await Store.Kv.PutAsync("/old/1", "again");
        await window.InDialog("Undo…").ClickAsync();
        await window.AcceptAsync("1 to delete, 1 to create, 2 left out", "Undo");
        await Store.HoldsAsync("/new/0=taken", "/new/1=1", "/old/0=0", "/old/1=again", "/old/2=2");
    }

    /// <summary>A forwarded port or a proxy leads elsewhere while the dialog is open.</summary>
    [BrowserFact]
    public async Task Nothing_is_written_to_another_cluster_than_the_page_was_opened_for()
    {
        TenetOptions options = TenetOptions.InMemory();
        await using TenetMember other = await TenetMember.StartAsync(options with
        {
            Member = options.Member with { InitialClusterToken = "other" },
            Console = ConsoleMode.Write,
            ListenClientUrls = [Server.EtcdUrl.Parse("http://127.0.0.1:0")],
        });
        await using Client.TenetClient client = other.CreateClient();
        await using Window window = await OpenAsync();
        await window.ChooseAsync("More", "Import…");
        await window.PickFileAsync("/env: staging\n");
        await window.CountsAsync("1 to create");
        // A proxy that is reloaded keeps its open streams, so this one goes on bringing answers of the first cluster.
        await window.Page.EvaluateAsync(
            """
            async () => {
              const { stream } = await import('./console/api.js');
              window.changes = stream('watch', { create_request: { key: btoa('/watched') } });
              await window.changes.next();
            }
            """);
        await window.Page.RouteAsync("**/v3/**", async route =>
        {
            // The browser adds this header after the point at which a test can intercept, and a proxy passes it on.
            Dictionary<string, string> headers = new(route.Request.Headers) { ["sec-fetch-site"] = "same-origin" };
            await route.FulfillAsync(new() { Response = await route.FetchAsync(new() { Url = other.Urls[0] + new Uri(route.Request.Url).AbsolutePath, Headers = headers }) });
        });
        // The page trusts an answer for a second.
        await window.Page.EvaluateAsync("() => { const now = performance.now.bind(performance); performance.now = () => now() + 2000; }");
        await Store.Kv.PutAsync("/watched", "1");
        // The stream throws if a survey has already met the other cluster.
        await window.Page.EvaluateAsync("async () => { await window.changes.next().catch(() => {}); }");
        await window.InDialog("Import").ClickAsync();
        await Expect(window.Dialog().GetByRole(AriaRole.Alert)).ToContainTextAsync("Reload the page to go on.");
        await client.HoldsAsync();
        await Store.HoldsAsync("/watched=1");
        await window.Page.UnrouteAllAsync(new() { Behavior = UnrouteBehavior.IgnoreErrors });
    }

    private async Task<Window> PreviewDeletionAsync(bool fitsRequest = false)
    {
        await Store.PutAllAsync(300, i => $"/a/{i:000}");
        await Store.Kv.PutAsync("/b", "");
        Window window = await OpenAsync();
        if (!fitsRequest)
        {
            await window.Page.RouteAsync("**/console/undo/outlook", static async route =>
                await route.FulfillAsync(new() { Body = Regex.Replace(await (await route.FetchAsync()).TextAsync(), "(?<=\"changesMax\":)[0-9]+", "200") }));
        }

        await window.OpenDeletionAsync("/a/");
        await window.Page.GetByLabel("Type 300 to go on").FillAsync("300");
        return window;
    }
}
