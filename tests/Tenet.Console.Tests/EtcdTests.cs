using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Tenet.WebConsole.Tests;

/// <summary>The console of <c>tenetctl console</c> with real etcd behind it.</summary>
[Collection(BrowserGroup.Name)]
public sealed class EtcdTests(Browser browser)
{
    [BrowserAndEtcdFact]
    public async Task The_same_console_works_with_etcd()
    {
        using TemporaryDirectory directory = new();
        using RealEtcd etcd = new(directory["etcd"]);
        etcd.Control("put", "/app/color", "green");
        etcd.Control("put", "/app/color", "blue");
        await using ServedConsole console = new(ConsoleMode.Write, etcd.ClientUrl);
        await using Window window = await browser.OpenAsync(console.Url);
        // The only folder is open already.
        await window.Row("color").ClickAsync();
        await window.SeesAsync("blue");
        await window.Button("Edit").ClickAsync();
        await window.Field("New value").FillAsync("red");
        await window.Button("Save").ClickAsync();
        await window.SeesAsync("Saved");
        Assert.Equal("red\n", etcd.Control("get", "/app/color", "--print-value-only"));
        await window.Page.GetByRole(AriaRole.Tab, new() { Name = "History" }).ClickAsync();
        await Expect(window.Page.GetByRole(AriaRole.Listbox, new() { Name = "Revisions" }).GetByRole(AriaRole.Option)).ToHaveCountAsync(3);

        await window.Page.Keyboard.PressAsync("2");
        await window.Field("Since").FillAsync("3");
        await window.Page.Keyboard.PressAsync("Enter");
        await window.SeesAsync("2 changes");
        etcd.Control("put", "/app/size", "9");
        await Expect(window.TableRow("/app/size")).ToBeVisibleAsync();

        await window.Page.GetByRole(AriaRole.Link, new() { Name = "Cluster" }).ClickAsync();
        await Expect(window.TableRow("n1")).ToContainTextAsync("3.5.30");
        await Expect(window.TableRow("n1").Locator(".tag")).ToHaveTextAsync("leader");
    }

    [BrowserAndEtcdFact]
    [Trait("Run", "Long")]
    public async Task Users_of_etcd_sign_in_and_are_offered_what_they_may_do()
    {
        using TemporaryDirectory directory = new();
        using RealEtcd etcd = new(directory["etcd"]);
        etcd.Control("put", "/app/color", "green");
        etcd.Control("put", "/secret", "");
        etcd.Control("user", "add", "root:secret");
        etcd.Control("user", "add", "alice:wonder");
        etcd.Control("role", "add", "app");
        etcd.Control("role", "grant-permission", "app", "--prefix", "read", "/app/");
        etcd.Control("user", "grant-role", "alice", "app");
        etcd.Control("user", "grant-role", "root", "root");
        etcd.Control("auth", "enable");
        await using ServedConsole console = new(ConsoleMode.Write, etcd.ClientUrl);
        await using Window window = await browser.OpenAsync(console.Url);
        await window.SignInAsync("alice", "wonder");
        await window.Row("color").ClickAsync();
        await window.SeesAsync("green");
        await Expect(window.Button("Edit")).ToHaveCountAsync(0);
        await window.Page.GetByRole(AriaRole.Link, new() { Name = "Cluster" }).ClickAsync();
        await Expect(window.TableRow("n1")).ToContainTextAsync("Only root may see this.");
        await Expect(window.Button("Compact…")).ToBeHiddenAsync();
        await window.Page.GetByRole(AriaRole.Link, new() { Name = "Users" }).ClickAsync();
        await window.Button("Sign out").ClickAsync();
        await window.SignInAsync("root", "secret");
        await Expect(window.TableRow("alice").GetByRole(AriaRole.Button)).ToBeVisibleAsync();
    }

    [Fact]
    public async Task Only_the_page_can_use_the_connection_to_the_cluster()
    {
        await using ServedConsole console = new(["--endpoints=http://127.0.0.1:1", "--command-timeout=200ms"]);
        using HttpClient http = new();
        using (HttpResponseMessage answer = await http.PostAsync(new Uri(console.Url + "/v3/kv/range"), new StringContent("{}")))
            Assert.Equal(404, (int)answer.StatusCode);
        http.DefaultRequestHeaders.Add(ConsoleSite.Header, "1");
        using (HttpResponseMessage answer = await http.PostAsync(new Uri(console.Url + "/v3/kv/put"), new StringContent("{}")))
            Assert.Equal(403, (int)answer.StatusCode);
        using (HttpResponseMessage answer = await http.PostAsync(new Uri(console.Url + "/v3/kv/range"), new StringContent("{}")))
            Assert.Contains("cannot be reached", await answer.Content.ReadAsStringAsync());
    }
}
