using Microsoft.Playwright;
using Tenet.Client;
using Tenet.Hosting;
using Tenet.Protocol.Authpb;
using static Microsoft.Playwright.Assertions;

namespace Tenet.WebConsole.Tests;

/// <summary>Locks with those who hold them, and users with what they may do.</summary>
[Collection(BrowserGroup.Name)]
[Trait("Run", "Long")]
public sealed class PeopleTests(Browser browser)
{
    [BrowserFact]
    public async Task Locks_show_who_holds_them_and_who_waits()
    {
        await using TenetMember member = await Browser.StartMemberAsync();
        await using TenetClient client = member.CreateClient();
        await using HeldLock first = await client.Locks.AcquireAsync("deploy");
        Task<HeldLock> second = client.Locks.AcquireAsync("deploy");
        Leadership leader = await client.Elections.CampaignAsync("scheduler", "node-7");
        // The page lists the 500 leases that end first. That of the holder ends last.
        foreach ((int minutes, string who) in new[] { (90, "the holder"), (1, "the one who waits") })
        {
            long lease = (await client.Leases.GrantAsync(TimeSpan.FromMinutes(minutes))).Id;
            await client.Kv.PutAsync($"build/{lease:x}", who, new PutOptions { LeaseId = lease });
        }

        for (int i = 0; i < 500; i++)
            await client.Leases.GrantAsync(TimeSpan.FromMinutes(60));
        await using Window window = await browser.OpenAsync(member.Urls[0], "leases");
        await Expect(window.TableRow("scheduler")).ToContainTextAsync("node-7");
        await Expect(window.TableRow("deploy").Locator("summary")).ToHaveTextAsync("1");
        await Expect(window.TableRow("build")).ToContainTextAsync("the holder");
        await window.TableRow("deploy").Locator("summary").ClickAsync();
        await window.PictureAsync("leases");
        await window.TableRow("deploy").GetByRole(AriaRole.Button, new() { Name = "Release" }).ClickAsync();
        await Expect(window.Dialog()).ToContainTextAsync("Cluster " + new Uri(member.Urls[0]).Authority);
        await window.Page.GetByRole(AriaRole.Dialog).GetByRole(AriaRole.Button, new() { Name = "Release" }).ClickAsync();
        await using HeldLock next = await second;
        await Expect(window.TableRow("deploy")).ToContainTextAsync("nobody");
        await leader.DisposeAsync();
    }

    [BrowserFact]
    public async Task Users_and_roles_are_made_authentication_is_switched_on_and_everybody_sees_what_is_theirs()
    {
        await using TenetMember member = await Browser.StartMemberAsync();
        await using TenetClient client = member.CreateClient();
        await client.Auth.AddUserAsync("root", "secret");
        await client.Auth.AddRoleAsync("root");
        await client.Auth.GrantRoleAsync("root", "root");
        await client.Kv.PutAsync("/app/color", "green");
        await client.Kv.PutAsync("/other", "");
        await using Window window = await browser.OpenAsync(member.Urls[0], "users");
        await window.Button("Add role…").ClickAsync();
        await window.Field("Name").FillAsync("app");
        await window.Button("Add").ClickAsync();
        await window.ChooseAsync("Change the role app", "Allow…");
        await window.Field("Key or beginning").FillAsync("/app/");
        await window.Button("Allow").ClickAsync();
        await Expect(window.TableRow("app")).ToContainTextAsync("read /app/…");
        await window.Button("Add user…").ClickAsync();
        await window.Field("Name").FillAsync("alice");
        await window.Field("Password").FillAsync("wonder");
        await window.Button("Add").ClickAsync();
        await window.ChooseAsync("Change alice", "Give a role…");
        await window.Button("Give").ClickAsync();
        await Expect(window.TableRow("alice")).ToContainTextAsync("app");
        await window.Field("User").SelectOptionAsync("alice");
        await window.Field("Key").FillAsync("/app/color");
        await window.SeesAsync("may read it (role app), but not write it.");
        await window.PictureAsync("users");

        await window.Button("Switch on…").ClickAsync();
        await window.Button("Switch on").ClickAsync();
        await window.SignInAsync("root", "secret");
        await window.SeesAsync("Authentication is on");

        await using Window hers = await browser.OpenAsync(member.Urls[0]);
        await hers.SignInAsync("alice", "wonder");
        await hers.Row("color").ClickAsync();
        await hers.SeesAsync("green");
        Assert.Equal("0 0", await hers.Page.EvaluateAsync<string>("`${localStorage.length + sessionStorage.length} ${document.cookie.length}`"));
        await hers.Page.ReloadAsync();
        await hers.SeesAsync("Sign in");
    }

    [BrowserFact]
    public async Task A_lock_among_many_leases_is_found_with_all_who_wait()
    {
        await using TenetMember member = await Browser.StartMemberAsync();
        await using TenetClient client = member.CreateClient();
        await Parallel.ForAsync(0, 600, async (_, cancellation) => await client.Leases.GrantAsync(TimeSpan.FromMinutes(10), cancellation: cancellation));
        for (int i = 0; i <= 150; i++)
        {
            long lease = (await client.Leases.GrantAsync(TimeSpan.FromHours(1))).Id;
            await client.Kv.PutAsync($"/locks/busy/{lease:x}", $"worker {i}", new PutOptions { LeaseId = lease });
        }

        await using Window window = await browser.OpenAsync(member.Urls[0], "leases");
        await Expect(window.TableRow("/locks/busy").GetByRole(AriaRole.Cell).Nth(1)).ToHaveTextAsync("worker 0");
        await Expect(window.TableRow("/locks/busy").Locator("summary")).ToHaveTextAsync("150");
        await window.SeesAsync("These are the 500 of 751 leases that end first.");
    }

    [BrowserFact]
    public async Task A_user_who_may_not_read_a_lock_is_not_told_that_there_is_none()
    {
        await using Deployment deployment = await Deployment.StartAsync();
        await using HeldLock held = await deployment.Client.Locks.AcquireAsync("/locks/migrate");
        await using Window window = await deployment.OpenAsync(browser, "leases", Deployment.Alice);
        await window.SeesAsync("the member lists leases only to a user who may read the keys of all of them");
        await Expect(window.Page.GetByText("Nobody holds")).ToHaveCountAsync(0);
        await Expect(window.Page.GetByText("/locks/migrate")).ToHaveCountAsync(0);
    }

    [BrowserFact]
    public async Task A_user_sees_all_readable_parts_at_once_also_as_the_user_of_tenetctl()
    {
        await using TenetMember member = await Browser.StartMemberAsync();
        await using TenetClient client = member.CreateClient();
        foreach (string key in new[] { "/app/a", "/app/b/c", "/shared/motd", "/shared/secret", "/zone/1" })
            await client.Kv.PutAsync(key, "text of " + key);
        await client.Auth.AddUserAsync("root", "secret");
        await client.Auth.AddRoleAsync("root");
        await client.Auth.GrantRoleAsync("root", "root");
        await client.Auth.AddUserAsync("alice", "wonder");
        await client.Auth.AddRoleAsync("app");
        foreach (KeyRange range in new[] { KeyRange.Prefix("/app/"), KeyRange.Prefix("/app/b/"), KeyRange.Single("/shared/motd"), KeyRange.From("/z") })
            await client.Auth.GrantPermissionAsync("app", Permission.Types.Type.Read, range);
        await client.Auth.GrantRoleAsync("alice", "app");
        await client.Auth.EnableAsync();

        await using ServedConsole console = new(["--endpoints", member.Urls[0], "--write", "--user", "alice:wonder", "--command-timeout=30s", "--dial-timeout=30s"]);
        await using Window window = await browser.OpenAsync(console.Url);
        await window.SeesAsync("4 keys that alice may read");
        await window.Row("/shared/").ClickAsync();
        await window.Row("motd").ClickAsync();
        await window.SeesAsync("text of /shared/motd");
        await Expect(window.Button("Edit")).ToHaveCountAsync(0);
        await window.Page.GetByLabel("Separator of folders").SelectOptionAsync("Plain list");
        await Expect(window.Page.GetByRole(AriaRole.Treeitem).Locator(".name")).ToHaveTextAsync(["/app/a", "/app/b/c", "/shared/motd", "/zone/1"]);
        await window.GoToAsync("users");
        await window.SeesAsync("You are alice.");
        await Expect(window.Button("Sign out")).ToHaveCountAsync(0);
    }

    [BrowserFact]
    public async Task Whoever_signs_in_is_only_offered_what_they_may_do()
    {
        await using TenetMember member = await Browser.StartMemberAsync();
        await using TenetClient client = member.CreateClient();
        await client.Kv.PutAsync("/app/mine", "1");
        await client.Kv.PutAsync("/app/shared", "2");
        await client.Kv.PutAsync("/secret", "3");
        await client.Auth.AddUserAsync("root", "secret");
        await client.Auth.AddRoleAsync("root");
        await client.Auth.GrantRoleAsync("root", "root");
        await client.Auth.AddUserAsync("alice", "wonder");
        await client.Auth.AddRoleAsync("app");
        await client.Auth.GrantPermissionAsync("app", Permission.Types.Type.Read, KeyRange.Prefix("/app/"));
        await client.Auth.GrantPermissionAsync("app", Permission.Types.Type.Readwrite, KeyRange.Single("/app/mine"));
        await client.Auth.GrantRoleAsync("alice", "app");
        await client.Auth.EnableAsync();

        await using Window window = await browser.OpenAsync(member.Urls[0], "keys//app/mine");
        await window.SignInAsync("alice", "wonder");
        await Expect(window.Button("Edit")).ToBeVisibleAsync();
        await window.SeesAsync("2 keys that alice may read");
        await window.Row("shared").ClickAsync();
        await window.SeesAsync("version 1");
        await Expect(window.Button("Edit")).ToHaveCountAsync(0);
        await window.Button("More for this key").ClickAsync();
        await Expect(window.Page.GetByRole(AriaRole.Menuitem).Locator("visible=true")).ToHaveTextAsync(["Save as a file", "Copy to…"]);
        await window.Page.Keyboard.PressAsync("Escape");

        await window.Page.GetByRole(AriaRole.Link, new() { Name = "Live" }).ClickAsync();
        await window.SeesAsync("alice may only read");
        await window.Button("/app/…").Locator("visible=true").ClickAsync();
        await window.SeesAsync("Waiting for changes");

        await window.Page.GetByRole(AriaRole.Link, new() { Name = "Cluster" }).ClickAsync();
        await Expect(window.TableRow("leader").GetByRole(AriaRole.Button)).ToHaveCountAsync(0);
        foreach (string name in new[] { "Compact…", "Add member…", "Snapshot" })
            await Expect(window.Button(name)).ToBeHiddenAsync();

        await window.Page.GetByRole(AriaRole.Link, new() { Name = "Users" }).ClickAsync();
        await window.SeesAsync("You are alice.");
        await Expect(window.TableRow("read /app/…")).ToBeVisibleAsync();
        await Expect(window.Button("Add user…")).ToBeHiddenAsync();
        await window.Button("Sign out").ClickAsync();
        await window.SignInAsync("root", "secret");
        await Expect(window.TableRow("alice").GetByRole(AriaRole.Button)).ToBeVisibleAsync();
        await Expect(window.Button("Add user…")).ToBeVisibleAsync();
    }
}
