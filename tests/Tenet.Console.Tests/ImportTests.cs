using System.Text;
using Microsoft.Playwright;
using Tenet.Client;
using static Microsoft.Playwright.Assertions;

namespace Tenet.WebConsole.Tests;

/// <summary>Files of keys, as the page imports and exports them.</summary>
[Collection(BrowserGroup.Name)]
[Trait("Run", "Long")]
public sealed class ImportTests(Browser browser) : MemberTestBase(browser)
{
    [BrowserFact]
    public async Task Arrays_and_nulls_replace_what_is_there_but_no_lock_and_thousands_of_keys_are_one_revision()
    {
        await Store.Leases.GrantAsync(TimeSpan.FromMinutes(10), 10);
        await Store.Kv.PutAsync("Old/lock/a", "", new PutOptions { LeaseId = 10 });
        foreach (string key in new[] { "Old", "Old/x", "Older", "Items/6000" })
            await Store.Kv.PutAsync(key, "old");
        (string[] before, long revision) = (await Store.ContentAsync(), await Store.RevisionAsync());
        await using Window window = await OpenAsync();
        await window.ChooseAsync("More", "Import…");
        await window.PickFileAsync($"Old: null\nItems: [{string.Join(',', Enumerable.Range(0, 6000))}]\n");
        await window.AcceptAsync("3 to delete, 6,000 to create, 1 left out", "Import");
        Assert.Equal(revision + 1, await Store.RevisionAsync());
        Assert.Equal(["Old/lock/a= lease 10", "Older=old"], (await Store.ContentAsync())[6000..]);

        await window.Button("Undo").ClickAsync();
        await window.AcceptAsync("6,000 to delete, 3 to create", "Undo", typed: 6000);
        Assert.Equal(revision + 2, await Store.RevisionAsync());
        await Store.HoldsAsync(before);
    }

    [BrowserFact]
    public async Task An_import_shows_new_changed_and_equal_keys_and_writes_only_what_differs()
    {
        long lease = (await Store.Leases.GrantAsync(TimeSpan.FromMinutes(10))).Id;
        await Store.Kv.PutAsync("/app/host", "db1", new PutOptions { LeaseId = lease });
        await Store.Kv.PutAsync("/app/port", "5432");
        string[] before = await Store.ContentAsync();
        await using Window window = await OpenAsync();
        await window.ChooseAsync("More", "Import…");
        await window.PickFileAsync("host: db2\nport: 5432 # the default\nuser: app\n");
        await window.CountsAsync("3 to create");
        await window.Field("Put before each key").FillAsync("/app/");
        await window.Field("Replace keys that exist").UncheckAsync();
        await window.CountsAsync("1 to create, 1 left out, 1 equal");
        await window.Field("Replace keys that exist").CheckAsync();
        await window.CountsAsync("1 to change, 1 to create, 1 equal");
        await window.Dialog().GetByText("/app/host").ClickAsync();
        await Expect(window.Dialog().Locator(".removed, .added")).ToHaveTextAsync(["-db1", "+db2"]);
        await Store.HoldsAsync(before);

        await window.AcceptAsync("1 to change, 1 to create, 1 equal", "Import");
        await Store.HoldsAsync("/app/host=db2", "/app/port=5432", "/app/user=app");
        Assert.Equal(1, (await Store.Kv.GetAsync("/app/port"))!.Version);
        await window.Button("Undo").ClickAsync();
        await window.AcceptAsync("1 to delete, 1 to change", "Undo");
        await Store.HoldsAsync(before);
    }

    [BrowserFact]
    public async Task A_file_that_cannot_be_read_for_sure_is_refused_with_its_line_or_asked_about()
    {
        await using Window window = await OpenAsync();
        await window.ChooseAsync("More", "Import…");
        ILocator refusal = window.Dialog().GetByRole(AriaRole.Alert);
        foreach ((string text, string line) in new[] { ("/a: 1\n/city: Z\u00fcrich\n", "line 2"), ("/a: 1\n/b: 2\n/a: 3\n", "line 3") })
        {
            await window.PickFileAsync("keys.yaml", Encoding.Latin1.GetBytes(text));
            await Expect(refusal).ToContainTextAsync(line);
            await Expect(window.InDialog("Import")).ToBeDisabledAsync();
        }

        await window.PickFileAsync("APP_KEY: base64:/w==\n");
        await window.Page.GetByLabel("Values that begin with").SelectOptionAsync("Keep as written");
        await window.AcceptAsync("1 to create", "Import");
        await Store.HoldsAsync("APP_KEY=base64:/w==");
    }

    [BrowserTheory]
    [InlineData(".env.production", "export PORT='80'", "read as a .env file", "PORT=80")]
    [InlineData("appsettings.json", "{\"Shop\": {\"Port\": 80,}} // web", "as .NET reads appsettings.json", "Shop/Port=80")]
    [InlineData("consul.json", "[{\"key\": \"shop/port\", \"flags\": 0, \"value\": \"ODA=\"}]", "consul kv export", "shop/port=80")]
    public async Task The_preview_says_how_the_file_of_another_program_was_read(string name, string text, string note, string stored)
    {
        await using Window window = await OpenAsync();
        await window.ChooseAsync("More", "Import…");
        await window.PickFileAsync(name, Encoding.UTF8.GetBytes(text));
        await Expect(window.Dialog()).ToContainTextAsync(note);
        await window.AcceptAsync("1 to create", "Import");
        await Store.HoldsAsync(stored);
    }

    [BrowserTheory]
    [InlineData("JSON")]
    [InlineData("YAML")]
    public async Task An_export_after_a_compaction_has_the_present_keys_and_imports_to_the_same_bytes(string format)
    {
        await Store.Kv.PutAsync("/x/bytes", new byte[] { 0, 255, 10, 13 });
        await Store.Kv.PutAsync((byte[])[.. "/x/"u8, 0, 200], new byte[] { 1 });
        await Store.Kv.PutAsync("/x/lines: # \"odd\"", "first\n  second\n\nlast\n");
        await Store.Kv.PutAsync("/x/marks", "\ufefffirst\u2028second\nthird");
        await Store.Kv.PutAsync("/x/empty", "");
        await Store.Kv.PutAsync("/x/words", "base64:no # 'ü'");
        await using Window window = await OpenAsync();
        await window.SeesAsync("6 keys at revision");
        // These take several requests to write.
        for (int i = 0; i < 3; i++)
            await Store.Kv.PutAsync($"/x/large/{i}", new string('x', 600_000));
        await Store.Kv.CompactAsync(await Store.RevisionAsync());
        string[] before = await Store.ContentAsync();

        await window.ChooseAsync("More", $"Export as {format}…");
        IDownload file = await window.Page.RunAndWaitForDownloadAsync(() => window.InDialog("Export").ClickAsync());
        await window.SeesAsync("Exported 9 keys");
        await Store.Kv.DeleteAsync(KeyRange.All);
        await window.ChooseAsync("More", "Import…");
        await window.PickFileAsync(file.SuggestedFilename, await File.ReadAllBytesAsync(await file.PathAsync()));
        await window.AcceptAsync("9 to create", "Import");
        await Store.HoldsAsync(before);
    }
}
