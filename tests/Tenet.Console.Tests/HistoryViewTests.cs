using System.Text.RegularExpressions;
using Microsoft.Playwright;
using Tenet.Client;
using Tenet.Hosting;
using static Microsoft.Playwright.Assertions;

namespace Tenet.WebConsole.Tests;

/// <summary>The section History.</summary>
[Collection(BrowserGroup.Name)]
[Trait("Run", "Long")]
public sealed class HistoryViewTests(Browser browser)
{
    [BrowserFact]
    public async Task A_mass_deletion_is_found_with_its_author_and_undone_alone()
    {
        await using Deployment deployment = await Deployment.StartAsync();
        await using TenetClient alice = deployment.CreateClient(Deployment.Alice);
        TenetClient root = deployment.Client;
        await root.PutAllAsync(1200, i => $"/app/orders/{i:0000}");
        await root.Kv.PutAsync("/app/config", """{"db":"production","pool":20}""");
        await alice.Kv.DeleteAsync(KeyRange.Prefix("/app/orders/"));
        await alice.Kv.PutAsync("/app/config", """{"db":"staging","pool":20}""");
        await root.Kv.PutAsync("/app/orders/0007", "newer");
        await using Window window = await deployment.OpenAsync(browser, "history");
        await Expect(Rows(window).Nth(2)).ToContainTextAsync(new Regex(@"^15.*\d\d:\d\d:\d\dalicedeleted 1,200 keys, such as /app/orders/0000"));
        await Rows(window).Nth(1).GetByText("/app/config").ClickAsync();
        await Expect(window.Page.Locator(".added")).ToContainTextAsync("staging");
        await window.PictureAsync("log-light");
        await window.Page.EmulateMediaAsync(new() { ColorScheme = ColorScheme.Dark });
        await Rows(window).Nth(2).GetByText("1,200 keys").ClickAsync();
        await window.SeesAsync("1,200 deleted");
        await window.PictureAsync("log-dark");
        await window.Page.EmulateMediaAsync(new() { ColorScheme = ColorScheme.Light });

        await Rows(window).Nth(2).GetByText("Undo this…").ClickAsync();
        await window.SeesAsync("Kept as they are, because they were written since (1)");
        await window.PictureAsync("log-mass-deletion");
        await window.AcceptAsync("1,199 to create, 1 left out", "Undo");
        await root.HoldsAsync(["""/app/config={"db":"staging","pool":20}""", .. Enumerable.Range(0, 1200).Select(i => $"/app/orders/{i:0000}={(i == 7 ? "newer" : i)}")]);
        await Expect(Rows(window).First).ToContainTextAsync("rootcreated 1,199 keys");

        await window.Page.GetByRole(AriaRole.Link, new() { Name = "alice" }).First.ClickAsync();
        await window.Button("Undo all 2 listed…").ClickAsync();
        await window.AcceptAsync("1 to change, 1 left out, 1,199 equal", "Undo");
        Assert.Contains("production", (await root.Kv.GetAsync("/app/config"))!.ValueText, StringComparison.Ordinal);
    }

    [BrowserFact]
    public async Task An_empty_list_speaks_only_of_the_revisions_that_were_read()
    {
        await using TenetMember member = await Browser.StartMemberAsync();
        await using TenetClient store = member.CreateClient();
        for (int i = 0; i < 8; i++)
            await store.Kv.PutAsync("/k", "v");
        await store.Kv.DeleteAsync("/k");
        await store.Kv.CompactAsync(5);
        await using Window window = await browser.OpenAsync(member.Urls[0], "history");
        await window.Field("Only deletions").CheckAsync();
        await Expect(Rows(window)).ToHaveCountAsync(1);
        foreach ((string until, string text) in new[] { ("8", "No changes in revisions 6 to 8."), ("5", "No revision of this period was read.") })
        {
            await window.Field("Until").FillAsync(until);
            await window.Page.Keyboard.PressAsync("Enter");
            await window.SeesAsync(text);
        }
    }

    [BrowserFact]
    public async Task The_filter_is_in_the_address_and_limits_what_is_undone()
    {
        await using TenetMember member = await Browser.StartMemberAsync();
        await using TenetClient store = member.CreateClient();
        await using Window window = await browser.OpenAsync(member.Urls[0], "history");
        await window.SeesAsync("No key has been written yet.");
        await window.PictureAsync("log-empty");
        for (int i = 0; i < 60; i++)
            await store.Kv.PutAsync($"/k/{i}", "v");
        await store.Kv.DeleteAsync(KeyRange.Prefix("/k/"));
        await window.Page.Keyboard.PressAsync("r");
        await window.Button("Show older changes").ClickAsync();
        await Expect(Rows(window).Locator(".log-revision")).ToHaveTextAsync(Enumerable.Range(2, 61).Reverse().Select(i => $"{i}"));

        await window.Field("Pattern").FillAsync("/k/5?");
        await window.Page.Keyboard.PressAsync("Enter");
        await window.SeesAsync("A pattern has only the wildcards");
        await window.Field("Pattern").FillAsync("/*/55");
        await window.Field("Only deletions").CheckAsync();
        await window.Page.ReloadAsync();
        await Expect(Rows(window)).ToHaveCountAsync(1);
        await window.Button("Undo this…").ClickAsync();
        await window.SeesAsync("Only what the filter selects: deletions, pattern /*/55.");
        string point = await window.Dialog().Locator(".point .mono").InnerTextAsync();
        await window.AcceptAsync("1 to create", "Undo");
        await store.HoldsAsync("/k/55=v");

        await window.GoToAsync("keys//k/5");
        await window.Field("As of").FillAsync(point);
        await window.Page.Keyboard.PressAsync("Enter");
        await window.SeesAsync("60 keys at revision 61");
        await window.PictureAsync("log-links");
        await window.Page.GetByText("Who changed it?").ClickAsync();
        await Expect(Rows(window).Locator(".log-line")).ToHaveTextAsync(["deleted /k/5", "created /k/5"]);

        for (int i = 0; i < 60; i++)
            await store.Kv.PutAsync($"/junk/{i}", "");
        await window.GoToAsync("history/?since=63");
        await window.Button("Undo all that match…").WaitForAsync();
        await store.Kv.PutAsync("/unseen", "");
        await window.Button("Undo all that match…").ClickAsync();
        await window.AcceptAsync("60 to delete", "Undo");
        await store.HoldsAsync("/k/55=v", "/unseen=");
    }

    [BrowserFact]
    public async Task A_namespace_comes_back_only_with_stopped_controllers_and_its_Secret_stays_masked()
    {
        await using TenetMember member = await Browser.StartMemberAsync();
        await using TenetClient store = member.CreateClient();
        foreach ((string key, string file) in new[] { ("secrets/shop/db", "Secret-db"), ("pods/shop/probe", "Pod-probe"), ("pods/other/probe", "Pod-probe") })
            await store.Kv.PutAsync($"/registry/{key}", await File.ReadAllBytesAsync(Path.Combine(SourceTree.Root, "tests", "Tenet.Console.Tests", "Kubernetes", $"{file}.pb")));
        string[] before = await store.ContentAsync();
        await store.Kv.DeleteAsync(KeyRange.Prefix("/registry/pods/"));
        await store.Kv.DeleteAsync(KeyRange.All);
        await using Window window = await browser.OpenAsync(member.Urls[0], "history/?namespace=shop&deletions=1");
        await Rows(window).GetByText("/registry/secrets/shop/db").ClickAsync();
        await window.SeesAsync("***");
        await window.Button("Undo all 2 listed…").ClickAsync();
        await window.CountsAsync("2 to create");
        await Expect(window.InDialog("Undo")).ToBeDisabledAsync();
        await window.PictureAsync("log-kubernetes");
        await window.Field("All controller managers and operators are stopped").CheckAsync();
        await window.AcceptAsync("2 to create", "Undo");
        await store.HoldsAsync(before[1..]);
    }

    [BrowserTheory]
    [InlineData(ConsoleMode.Read, 1280)]
    [InlineData(ConsoleMode.Write, 375)]
    public async Task Hostile_names_stay_text_and_fit(ConsoleMode mode, int width)
    {
        const string markup = "<img src=x onerror=alert(1)>";
        await using Deployment deployment = await Deployment.StartAsync(options => options with { Console = mode });
        await deployment.Client.Auth.AddUserAsync(markup + "\u202e&x", Deployment.Password);
        await deployment.Client.Auth.GrantRoleAsync(markup + "\u202e&x", "root");
        await using TenetClient hostile = deployment.CreateClient(markup + "\u202e&x");
        foreach (string key in new[] { new string('x', 3000), "/a\n\u202etxt.exe", markup })
            await hostile.Kv.PutAsync(key, markup);
        await deployment.Client.Kv.DeleteAsync(markup);
        await using Window window = await deployment.OpenAsync(browser, "history");
        await window.Page.SetViewportSizeAsync(width, 800);
        await Expect(Rows(window).Nth(2)).ToContainTextAsync(markup + @"\xe2\x80\xae&xcreated /a\x0a\xe2\x80\xaetxt.exe");
        await Expect(window.Button("Undo this…")).ToHaveCountAsync(mode == ConsoleMode.Write ? 4 : 0);
        await window.PictureAsync(mode == ConsoleMode.Read ? "log-hostile-read-only" : "log-hostile-narrow");
        Assert.True(await window.Page.EvaluateAsync<bool>("[...document.querySelectorAll('html, .log')].every(one => one.scrollWidth <= one.clientWidth)"));
        await Rows(window).Nth(1).GetByRole(AriaRole.Link).ClickAsync();
        await Expect(Rows(window)).ToHaveCountAsync(3);
    }

    [BrowserAndEtcdFact]
    public async Task Against_etcd_authors_are_unknown_and_ticked_revisions_are_undone()
    {
        await using Deployment deployment = await Deployment.StartEtcdAsync();
        foreach (string key in new[] { "a", "b", "c" })
            await deployment.Client.Kv.PutAsync(key, "");
        await using Window window = await deployment.OpenAsync(browser, "history");
        await Expect(Rows(window).Locator(".log-author")).ToHaveTextAsync(["unknown", "unknown", "unknown"]);
        await window.Field("Select revision 2").CheckAsync();
        await window.Field("Select revision 4").CheckAsync();
        await window.PictureAsync("log-etcd");
        await window.Button("Undo 2 selected…").ClickAsync();
        await window.AcceptAsync("2 to delete", "Undo");
        await deployment.Client.HoldsAsync("b=");
    }

    private static ILocator Rows(Window window) => window.Page.Locator("li > .log-row");
}
