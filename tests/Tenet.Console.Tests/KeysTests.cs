using System.Text;
using System.Text.RegularExpressions;
using Microsoft.Playwright;
using Tenet.Client;
using Tenet.Protocol.Etcdserverpb;
using Xunit.Abstractions;
using static Microsoft.Playwright.Assertions;

namespace Tenet.WebConsole.Tests;

[Collection(BrowserGroup.Name)]
[Trait("Run", "Long")]
public sealed class KeysTests(Browser browser, ITestOutputHelper output) : MemberTestBase(browser)
{
    [BrowserFact]
    public async Task Keys_are_a_tree_and_a_value_is_shown_in_the_forms_that_fit_it()
    {
        await Store.Kv.PutAsync("/config/shop/limits", """{"max":12345678901234567890,"open":true}""");
        await Store.Kv.PutAsync("/config/shop/motd", "hello");
        await Store.Kv.PutAsync("/users/1", "one");
        await using Window window = await OpenAsync();
        await window.Row("/config/").ClickAsync();
        await window.Row("shop/").ClickAsync();
        await window.Row("limits").ClickAsync();
        ILocator value = window.Page.GetByLabel("Value", new() { Exact = true });
        await Expect(value).ToHaveTextAsync("{\n  \"max\": 12345678901234567890,\n  \"open\": true\n}", new() { UseInnerText = true });
        await window.Page.GetByRole(AriaRole.Radio, new() { Name = "YAML" }).ClickAsync();
        await Expect(value).ToHaveTextAsync("max: 12345678901234567890\nopen: true", new() { UseInnerText = true });
        await window.Page.GetByRole(AriaRole.Radio, new() { Name = "Hex" }).ClickAsync();
        await Expect(value).ToContainTextAsync("7b 22 6d 61");
        await window.PictureAsync("keys");
    }

    [BrowserFact]
    public async Task A_key_and_value_with_markup_are_shown_as_text()
    {
        const string Markup = "<img src=x onerror=alert(1)><script>alert(2)</script>";
        await Store.Kv.PutAsync(Markup, Markup);
        const string Odd = "C:\\xfer\u200b";
        await Store.Kv.PutAsync(Odd, "");
        await Store.Kv.PutAsync("picture", """<svg xmlns="http://www.w3.org/2000/svg" onload="alert(3)"><script>alert(4)</script><rect width="9" height="9"/></svg>""");
        await using Window window = await OpenAsync();
        await window.Page.GetByLabel("Separator of folders").SelectOptionAsync("Plain list");
        await window.Row("onerror").ClickAsync();
        await Expect(window.Page.GetByRole(AriaRole.Heading, new() { Name = Markup })).ToBeVisibleAsync();
        await Expect(window.Page.GetByLabel("Value", new() { Exact = true })).ToHaveTextAsync(Markup);
        await window.Row("picture").ClickAsync();
        await Expect(window.Page.GetByAltText("The value as an image")).ToBeVisibleAsync();
        Assert.Equal(0, await window.Page.Locator("img[src=x], body script").CountAsync());

        // What a dialog shows for a key means the same key.
        await window.Row("C:").ClickAsync();
        await window.SeesAsync("The value is empty.");
        await window.ChooseAsync("More for this key", "Copy to…");
        await window.Field("Key").PressAsync("End");
        await window.Page.Keyboard.TypeAsync("2");
        await window.Button("Copy").Last.ClickAsync();
        await Eventually.TrueAsync("the copy is there", async _ => await ValueAsync(Odd + "2") is not null);
    }

    [BrowserFact]
    public async Task An_object_of_Kubernetes_is_shown_with_the_names_of_its_fields()
    {
        static byte[] Field(int number, params byte[][] parts) => [(byte)((number << 3) | 2), (byte)parts.Sum(part => part.Length), .. parts.SelectMany(part => part)];
        static byte[] Text(int number, string text) => Field(number, Encoding.UTF8.GetBytes(text));
        byte[] map = Field(2, Field(1, Text(1, "settings"), Text(3, "shop")), Field(2, Text(1, "color"), Text(2, "green")));
        await Store.Kv.PutAsync("/registry/configmaps/shop/settings", (byte[])[.. "k8s\0"u8, .. Field(1, Text(1, "v1"), Text(2, "ConfigMap")), .. map]);
        await using Window window = await OpenAsync("keys//registry/configmaps/shop/settings");
        await Expect(window.Page.GetByLabel("Value", new() { Exact = true }))
            .ToHaveTextAsync("apiVersion: v1\ndata:\n  color: green\nkind: ConfigMap\nmetadata:\n  name: settings\n  namespace: shop", new() { UseInnerText = true });
        // The folders around a key that is opened by its address are open.
        await Expect(window.Row("settings")).ToBeVisibleAsync();
    }

    [BrowserFact]
    public async Task An_edit_is_refused_if_somebody_else_has_changed_the_key_meanwhile()
    {
        await Store.Kv.PutAsync("greeting", "hello\r\nyou");
        await using Window window = await OpenAsync("keys/greeting");
        await window.Button("Edit").ClickAsync();
        await window.Field("New value").FillAsync("good morning\nyou");
        // Whoever has to sign in again goes on writing.
        await window.Page.EvaluateAsync("dispatchEvent(new CustomEvent('signed-in'))");
        await Store.Kv.PutAsync("greeting", "good evening");
        await window.Button("Save").ClickAsync();
        await window.SeesAsync("Somebody has changed this key meanwhile");
        Assert.Equal("good evening", await ValueAsync("greeting"));
        await window.Button("Save mine").ClickAsync();
        await window.SeesAsync("good morning");
        Assert.Equal("good morning\r\nyou", await ValueAsync("greeting"));
    }

    [BrowserFact]
    public async Task Undo_and_Delete_mean_the_key_that_somebody_sees()
    {
        await Store.Kv.PutAsync("first", "1");
        await Store.Kv.PutAsync("second", "2");
        await using Window window = await OpenAsync("keys/first");
        foreach (bool isChanged in new[] { false, true })
        {
            await window.Row("first").ClickAsync();
            await window.SeesAsync("created 2");
            await window.Button("Edit").ClickAsync();
            await window.Field("New value").FillAsync("one");
            await window.Button("Save").ClickAsync();
            await window.Button("Undo").WaitForAsync();
            await window.Row("second").ClickAsync();
            await window.SeesAsync("created 3");
            if (isChanged)
                await Store.Kv.PutAsync("first", "newer");
            await window.Button("Undo").ClickAsync();
            await window.SeesAsync(isChanged ? "Somebody has changed first since." : "Restored");
            Assert.Equal(isChanged ? "newer" : "1", await ValueAsync("first"));
            Assert.Equal("2", await ValueAsync("second"));
        }

        // Another key is marked than the one that is open.
        await window.Page.Keyboard.PressAsync("ArrowUp");
        await window.Page.Keyboard.PressAsync("Delete");
        await Expect(window.Field("Open key").GetByRole(AriaRole.Heading)).ToHaveTextAsync("first");
        Assert.Equal("2", await ValueAsync("second"));
    }

    [BrowserFact]
    public async Task A_key_is_created_moved_deleted_and_brought_back_with_the_keyboard()
    {
        await using Window window = await OpenAsync();
        await window.SeesAsync("No keys");
        await window.Page.Keyboard.PressAsync("n");
        await window.Field("Key").FillAsync("/a/first");
        await window.Field("Value").FillAsync("1");
        await window.Page.Keyboard.PressAsync("Control+Enter");
        await window.Page.GetByRole(AriaRole.Heading, new() { Name = "/a/first" }).WaitForAsync();
        Assert.Equal("1", await ValueAsync("/a/first"));

        await window.ChooseAsync("More for this key", "Move to…");
        await window.Field("Key").FillAsync("/a/second");
        await window.Button("Move").ClickAsync();
        await Expect(window.Field("Open key").GetByRole(AriaRole.Heading)).ToHaveTextAsync("/a/second");
        await window.SeesAsync("version 1");
        Assert.Null(await ValueAsync("/a/first"));

        await window.Page.Keyboard.PressAsync("Delete");
        await window.SeesAsync("Deleted /a/second");
        Assert.Null(await ValueAsync("/a/second"));
        await window.Button("Undo").ClickAsync();
        await window.Row("second").WaitForAsync();
        Assert.Equal("1", await ValueAsync("/a/second"));
    }

    [BrowserTheory]
    [InlineData("Delete", "Deleted new")]
    [InlineData("e", "cancels")]
    public async Task The_keyboard_acts_on_the_open_key_before_the_list_has_reached_it(string pressed, string expected)
    {
        await Store.Kv.PutAsync("marked", "1");
        await using Window window = await OpenAsync();
        await window.Row("marked").ClickAsync();
        await window.SeesAsync("created 2");
        await Store.Kv.PutAsync("new", "2");
        // Only the list reads ranges of keys.
        await window.Page.RouteAsync("**/v3/kv/range", static route => route.Request.PostData!.Contains("range_end", StringComparison.Ordinal) ? Task.CompletedTask : route.FallbackAsync());
        await window.GoToAsync("keys/new");
        await window.SeesAsync("created 3");
        await window.Page.Keyboard.PressAsync(pressed);
        await window.SeesAsync(expected);
        Assert.Equal("1", await ValueAsync("marked"));
    }

    [BrowserFact]
    public async Task The_history_shows_each_change_and_restores_an_old_value()
    {
        for (int i = 1; i <= 4; i++)
            await Store.Kv.PutAsync("limits", $"{{\"max\":{i},\"min\":0}}");
        await Store.Kv.DeleteAsync("limits");
        await Store.Kv.PutAsync("limits", """{"max":9,"min":0}""");
        await using Window window = await OpenAsync("keys/limits");
        await window.Page.GetByRole(AriaRole.Tab, new() { Name = "History" }).ClickAsync();
        ILocator versions = window.Page.GetByRole(AriaRole.Listbox, new() { Name = "Revisions" }).GetByRole(AriaRole.Option);
        await Expect(versions).ToHaveCountAsync(6);
        await Expect(versions.Nth(1)).ToContainTextAsync("deleted");
        await versions.Nth(3).ClickAsync();
        await Expect(window.Page.Locator(".removed")).ToHaveTextAsync("-  \"max\": 2,");
        await Expect(window.Page.Locator(".added")).ToHaveTextAsync("+  \"max\": 3,");
        await window.PictureAsync("history");
        await window.Button("Restore").ClickAsync();
        await window.SeesAsync("Restored");
        Assert.Equal("""{"max":3,"min":0}""", await ValueAsync("limits"));

        await Expect(versions).ToHaveCountAsync(7);
        await versions.Filter(new() { HasText = "created" }).Last.ClickAsync();
        await window.Button("All keys at this revision").ClickAsync();
        await window.SeesAsync("1 key at revision 2");
        await window.Page.GetByRole(AriaRole.Tab, new() { Name = "Value" }).ClickAsync();
        await window.SeesAsync("as of revision 2");
        ILocator value = window.Page.GetByLabel("Value", new() { Exact = true });
        await Expect(value).ToContainTextAsync("\"max\": 1,");
        await window.Field("As of").FillAsync("");
        await window.Page.Keyboard.PressAsync("Enter");
        await Expect(value).ToContainTextAsync("\"max\": 3,");
    }

    [BrowserFact]
    public async Task History_begins_with_the_oldest_value_that_compaction_has_left()
    {
        for (int i = 1; i <= 4; i++)
            await Store.Kv.PutAsync("count", $"{i}");
        await Store.Kv.PutAsync("other", "");
        await Store.Kv.CompactAsync(6);
        await Store.Kv.PutAsync("count", "5");
        await using Window window = await OpenAsync("keys/count");
        await window.SeesAsync("version 5");
        await window.Page.Keyboard.PressAsync("h");
        ILocator versions = window.Page.GetByRole(AriaRole.Listbox, new() { Name = "Revisions" }).GetByRole(AriaRole.Option);
        await Expect(versions).ToHaveCountAsync(2);
        await versions.Last.ClickAsync();
        await window.SeesAsync("The oldest value that is left");
    }

    [BrowserFact]
    public async Task Keys_are_found_by_prefix_and_by_text()
    {
        for (int i = 0; i < 300; i++)
            await Store.Kv.PutAsync($"/orders/{i:000}", "");
        await using Window window = await OpenAsync();
        await window.SeesAsync("300 keys");
        await window.Page.Keyboard.PressAsync("/");
        await window.Page.Keyboard.TypeAsync("/orders/29");
        await window.SeesAsync("10 keys");
        await window.Field("Prefix").FillAsync("");
        await window.Field("Keys that contain").FillAsync("77");
        await window.SeesAsync("3 of 300 keys");
        await Expect(window.Page.GetByRole(AriaRole.Treeitem)).ToHaveTextAsync([new Regex("/orders/077"), new Regex("/orders/177"), new Regex("/orders/277")]);

        // A press takes the focus from the field, so the keys are read again before the mouse is released. What was pressed is opened all the same.
        await window.Row("/orders/177").HoverAsync();
        await Store.Kv.DeleteAsync("/orders/077");
        await window.Page.Mouse.DownAsync();
        await window.SeesAsync("2 of 299 keys");
        await window.Page.Mouse.UpAsync();
        await Expect(window.Field("Open key").GetByRole(AriaRole.Heading)).ToHaveTextAsync("/orders/177");

        // After a failure, the keys are read again as soon as the member says how it is.
        await window.Page.RouteAsync("**/v3/kv/range", route => route.AbortAsync());
        await window.Page.Clock.InstallAsync();
        await window.Page.ReloadAsync();
        await window.SeesAsync("The member does not answer.");
        await window.Page.UnrouteAsync("**/v3/kv/range");
        await window.Page.Clock.FastForwardAsync("00:05");
        await window.SeesAsync("299 keys");
        await window.SeesAsync("version 1");
    }

    [BrowserFact]
    public async Task Values_are_searched_too_if_somebody_asks_for_it()
    {
        for (int i = 0; i < 300; i++)
            await Store.Kv.PutAsync($"/orders/{i:000}", $$"""{"total":{{i}},"city":"{{(i == 250 ? "Łódź" : "Oslo")}}"}""");
        await Store.Kv.PutAsync("/pods/łódź", "");
        await using Window window = await OpenAsync();
        await window.Field("Keys that contain").FillAsync("łódź");
        await window.SeesAsync("1 of 301 keys");
        await window.Field("Where to search").SelectOptionAsync("In keys and values");
        await window.SeesAsync("2 of 301 keys");
        await Expect(window.Row("/orders/250")).ToContainTextAsync("\"city\":\"Łódź\"");
        await window.Row("/orders/250").ClickAsync();
        await window.SeesAsync("\"total\"");
    }

    /// <summary>The page finds a position by counting the keys before it, without reading them.</summary>
    [BrowserFact]
    public async Task The_end_and_the_middle_of_a_long_list_are_read_without_what_is_before()
    {
        const int Count = 30_000;
        for (int i = 0; i < Count; i += 100)
        {
            TxnRequest request = new();
            for (int j = i; j < i + 100; j++)
                request.Success.Add(new RequestOp { RequestPut = new PutRequest { Key = Google.Protobuf.ByteString.CopyFromUtf8($"/items/{j:00000}") } });
            await Store.Invoker.UnaryAsync(Client.Calls.Methods.KvMethods.Txn, request, new Client.Calls.CallOptions());
        }

        await using Window window = await OpenAsync();
        await window.SeesAsync("30,000 keys");
        await window.Page.GetByLabel("Separator of folders").SelectOptionAsync("Plain list");
        await window.Row("/items/00000").WaitForAsync();
        int before = await window.BytesReceivedAsync();
        ILocator list = window.Page.GetByRole(AriaRole.Tree);
        await list.FocusAsync();
        await window.Page.Keyboard.PressAsync("End");
        await window.Row($"/items/{Count - 1}").WaitForAsync();
        await list.EvaluateAsync("list => { list.scrollTop = 28 * 12345; }");
        await window.Row("/items/12350").WaitForAsync();
        await list.EvaluateAsync("list => { list.scrollTop -= 28 * 40; }");
        await window.Row("/items/12310").WaitForAsync();
        // All keys would take some 150 bytes each.
        Assert.InRange(await window.BytesReceivedAsync() - before, 1, Count * 150 / 5);
    }

    [BrowserFact]
    public async Task A_link_scrolls_the_list_to_its_key_and_a_link_to_a_prefix_lists_its_keys()
    {
        await Store.PutAllAsync(1500, i => $"/orders/{i:0000}");
        await Store.Kv.PutAsync("/users/?prefix=1", "odd");
        await using Window window = await OpenAsync("keys//orders/1234");
        await Expect(window.Row("1234")).ToBeInViewportAsync();
        await Expect(window.Row("1234")).ToHaveAttributeAsync("aria-selected", "true");

        await window.GoToAsync("keys/?prefix=/users/");
        await window.SeesAsync("1 key at revision");
        await window.Row("?prefix=1").ClickAsync();
        await window.SeesAsync("odd");

        // The prefix in the search would hide this key.
        await window.Page.GetByLabel("Separator of folders").SelectOptionAsync("Plain list");
        await window.GoToAsync("keys//orders/0900");
        await Expect(window.Row("/orders/0900")).ToBeInViewportAsync();
    }

    [BrowserFact]
    public async Task A_list_that_is_being_read_is_not_called_empty()
    {
        await Store.Kv.PutAsync("/a/1", "");
        await using Window window = await OpenAsync();
        await window.SeesAsync("1 key at revision");
        TaskCompletionSource isAnswered = new();
        await window.Page.RouteAsync("**/v3/kv/range", async route =>
        {
            await isAnswered.Task;
            await route.ContinueAsync();
        });
        await window.Field("Prefix").FillAsync("/b");
        await window.SeesAsync("Reading…");
        await Expect(window.Page.GetByText("No keys")).ToHaveCountAsync(0);
        isAnswered.SetResult();
        await window.SeesAsync("No keys at revision 2");
    }

    [BrowserFact]
    public async Task The_list_marks_keys_with_a_lease_and_a_copy_has_none_unless_asked()
    {
        long lease = (await Store.Leases.GrantAsync(TimeSpan.FromMinutes(10))).Id;
        await Store.Kv.PutAsync("plain", "");
        await Store.Kv.PutAsync("worker", "busy", new PutOptions { LeaseId = lease });
        await using Window window = await OpenAsync("keys/worker");
        await Expect(window.Row("worker").Locator(".leased")).ToBeVisibleAsync();
        await Expect(window.Row("plain").Locator(".leased")).ToHaveCountAsync(0);
        foreach ((string copy, long expected) in new[] { ("safe", 0), ("bound", lease) })
        {
            await window.ChooseAsync("More for this key", "Copy to…");
            await window.Field("Key").FillAsync(copy);
            if (expected != 0)
                await window.Page.GetByLabel("Keep the lease").CheckAsync();
            await window.InDialog("Copy").ClickAsync();
            await window.Row(copy).WaitForAsync();
            Assert.Equal(expected, (await Store.Kv.GetAsync(copy))!.LeaseId);
        }
    }

    /// <summary>Browsers have no <c>navigator.clipboard</c> on plain HTTP with a host name.</summary>
    [BrowserFact]
    public async Task Copy_works_without_the_clipboard_of_secure_pages()
    {
        await Store.Kv.PutAsync("greeting", "hello");
        await using Window window = await OpenAsync("keys/greeting");
        await window.Page.EvaluateAsync("delete Navigator.prototype.clipboard");
        await window.Button("Copy").ClickAsync();
        await window.SeesAsync("Copied");
        await window.Field("Keys that contain").PressAsync("Control+V");
        await Expect(window.Field("Keys that contain")).ToHaveValueAsync("hello");
    }

    [BrowserFact]
    public async Task A_notice_that_is_repeated_stands_once()
    {
        await Store.Kv.PutAsync("greeting", "hello");
        await using Window window = await OpenAsync("keys/greeting");
        await window.Page.EvaluateAsync("delete Navigator.prototype.clipboard");
        for (int click = 0; click < 3; click++)
            await window.Button("Copy").ClickAsync();
        await window.SeesAsync("Copied");
        Assert.Equal(1, await window.Page.Locator(".toast").CountAsync());
    }

    [BrowserFact]
    public async Task JSON_is_written_only_if_it_was_edited_and_formatted_only_on_demand()
    {
        const string Stored = """{"uri":"\/api","note":"a\u003cb, {c}","none":[],"big":12345678901234567890}""" + "\n";
        await Store.Kv.PutAsync("route", Stored);
        await using Window window = await OpenAsync("keys/route");
        foreach (string[] buttons in new string[][] { ["Save"], ["Format", "Compact", "Save"] })
        {
            await window.Button("Edit").ClickAsync();
            foreach (string button in buttons)
                await window.Button(button).ClickAsync();
            await Expect(window.Button("Save")).ToHaveCountAsync(0);
            Assert.Equal(1, (await Store.Kv.GetAsync("route"))!.Version);
        }

        await window.Button("Edit").ClickAsync();
        await window.Field("New value").FillAsync("{");
        await window.Button("Save").ClickAsync();
        await window.SeesAsync("This is no JSON");
        await window.Button("Cancel").ClickAsync();

        await window.Button("Edit").ClickAsync();
        await window.Button("Format").ClickAsync();
        await window.Button("Save").ClickAsync();
        await Expect(window.Button("Undo")).ToBeVisibleAsync();
        Assert.Equal("{\n  \"uri\": \"\\/api\",\n  \"note\": \"a\\u003cb, {c}\",\n  \"none\": [],\n  \"big\": 12345678901234567890\n}\n", await ValueAsync("route"));
    }

    [BrowserFact]
    public async Task The_first_view_is_light()
    {
        for (int i = 0; i < 1000; i++)
            await Store.Kv.PutAsync($"/orders/{i:000}", "");
        await using Window window = await OpenAsync();
        await window.Row("/orders/").WaitForAsync();
        // How long it took depends on what else the machine does, so that is only told.
        double milliseconds = await window.Page.EvaluateAsync<double>("Math.max(...performance.getEntriesByType('resource').filter(one => one.name.endsWith('/kv/range')).map(one => one.responseEnd))");
        int bytes = await window.BytesReceivedAsync();
        output.WriteLine($"The keys were there after {milliseconds:0} ms and {bytes / 1000} kB.");
        Assert.InRange(bytes, 10_000, 300_000);
    }

    private async Task<string?> ValueAsync(string key) => (await Store.Kv.GetAsync(key))?.ValueText;
}
