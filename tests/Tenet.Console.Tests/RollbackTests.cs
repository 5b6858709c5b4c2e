using System.Globalization;
using Google.Protobuf;
using Microsoft.Playwright;
using Tenet.Client;
using Tenet.Client.Calls;
using Tenet.Protocol.Tenetpb;
using static Microsoft.Playwright.Assertions;

namespace Tenet.WebConsole.Tests;

/// <summary>The past of keys: its times, what has changed since, and the way back.</summary>
[Collection(BrowserGroup.Name)]
[Trait("Run", "Long")]
public sealed class RollbackTests(Browser browser) : MemberTestBase(browser)
{
    [BrowserFact]
    public async Task What_changed_since_a_time_is_listed_and_rolled_back()
    {
        await Store.PutAllAsync(3, i => $"/app/{i}");
        await Store.Kv.PutAsync("/other", "1");
        string time = await KeySteps.TimeBetweenWritesAsync();
        await Store.Kv.PutAsync("/app/0", "changed");
        await Store.Kv.DeleteAsync("/app/1");
        await Store.Kv.PutAsync("/app/3", "new");
        await Store.Kv.PutAsync("/other", "2");
        await using Window window = await OpenAsync();

        await window.Field("As of").FillAsync(time);
        await window.Page.Keyboard.PressAsync("Enter");
        await window.SeesAsync("4 keys at revision 3");
        await window.Row("/app/").ClickAsync();
        await Expect(window.Page.GetByRole(AriaRole.Treeitem).Locator(".name")).ToHaveTextAsync(["/app/", "0", "1", "2", "/other"]);
        await window.Field("As of").FillAsync("");
        await window.Page.Keyboard.PressAsync("Enter");
        await window.SeesAsync("4 keys at revision 7");

        await window.GoToAsync("keys/?prefix=/app/");
        await window.SeesAsync("3 keys at revision 7");
        await window.Button("What changed…").ClickAsync();
        // The member is younger than five minutes, so the dialog begins with the earliest time that it knows.
        await window.SeesAsync("is compared with the present");
        await window.Page.Keyboard.TypeAsync(time);
        await window.CountsAsync("1 deleted, 1 changed, 1 new, 1 equal");
        await Expect(window.Dialog().Locator("summary").Filter(new() { HasText = "/app/3" }).Locator("time")).ToBeVisibleAsync();
        await window.InDialog("Roll back…").ClickAsync();
        await window.AcceptAsync("1 to delete, 1 to change, 1 to create, 1 equal", "Roll back");
        await window.SeesAsync("Rolled back 3 keys. The revision before was 7.");
        await Store.HoldsAsync("/app/0=0", "/app/1=1", "/app/2=2", "/other=2");

        await window.OpenRollbackAsync("/app/", time);
        await window.CountsAsync("3 equal");
        await Expect(window.InDialog("Roll back")).ToBeDisabledAsync();
    }

    [BrowserFact]
    public async Task A_rollback_frees_a_full_prefix_first()
    {
        await Store.PutAllAsync(130, i => $"/app/config/{i}");
        await Store.Kv.PutAsync("/app/log", "short");
        string time = await KeySteps.TimeBetweenWritesAsync();
        await Store.Kv.DeleteAsync(KeyRange.Prefix("/app/"));
        await Store.Kv.PutAsync("/app/log", new string('x', 5_000));
        await Store.Kv.PutAsync("/app/scratch", new string('x', 5_000));
        PrefixQuota quota = new() { Prefix = ByteString.CopyFromUtf8("/app/"), Bytes = 5_000 };
        await Store.Invoker.UnaryAsync(ClientMethod.Of<PrefixQuota, QuotaList>("/tenetpb.Quotas/Set"), quota, CallOptions.None, default);
        await using Window window = await OpenAsync();

        await window.OpenRollbackAsync("/app/", time);
        await window.AcceptAsync("1 to delete, 1 to change, 130 to create", "Roll back");

        await window.SeesAsync("Rolled back 132 keys.");
        await window.OpenRollbackAsync("/app/", time);
        await window.CountsAsync("131 equal");
    }

    [BrowserFact]
    public async Task A_past_that_cannot_be_read_is_refused_with_the_reason()
    {
        await Store.Kv.PutAsync("/app/a", "1");
        await Store.Kv.PutAsync("/app/a", "2");
        await Store.Kv.CompactAsync(3);
        await using Window window = await OpenAsync();
        await window.OpenRollbackAsync("/app/", "");
        (string When, string Reason)[] cases =
        [
            ("soon", "'soon' is not a time"), ("3 hours ago", "This one knows the times from"),
            ("2026-02-30", "is not a time"), ("99", "Revision 99 is in the future"), ("2", "Revision 2 has been compacted, and "),
        ];
        foreach ((string when, string reason) in cases)
        {
            await window.Field("Back to").FillAsync(when);
            await Expect(window.Dialog().GetByRole(AriaRole.Alert)).ToContainTextAsync(reason);
            await Expect(window.InDialog("Roll back")).ToBeDisabledAsync();
        }
    }

    [BrowserFact]
    public async Task A_key_whose_lease_has_ended_comes_back_only_on_demand()
    {
        long lease = (await Store.Leases.GrantAsync(TimeSpan.FromMinutes(10))).Id;
        await Store.Kv.PutAsync("leader", "node-1", new PutOptions { LeaseId = lease });
        await Store.Leases.RevokeAsync(lease);
        await using Window window = await OpenAsync("keys/leader");
        await window.Button("Roll back…").ClickAsync();
        await window.Field("Back to").FillAsync("2");
        await window.CountsAsync("1 left out");
        await Expect(window.InDialog("Roll back")).ToBeDisabledAsync();
        await window.Field("Also write keys whose lease has ended").CheckAsync();
        await window.AcceptAsync("1 to create", "Roll back");
        await Store.HoldsAsync("leader=node-1");
        await window.SeesAsync("node-1");
    }

    [BrowserFact]
    public async Task A_held_lock_is_left_out_unless_it_is_asked_for()
    {
        await Store.Kv.PutAsync("/limit", "5");
        await Store.Kv.PutAsync("/limit", "5000");
        await using HeldLock held = await Store.Locks.AcquireAsync("/locks/report");
        await using Window window = await OpenAsync();
        await window.OpenRollbackAsync("/", "2");
        await window.CountsAsync("1 to change, 1 left out");
        await window.Field("Also change locks and elections. A holder can lose its lock while it works").CheckAsync();
        await window.AcceptAsync("1 to delete, 1 to change", "Roll back");
        await Store.HoldsAsync("/limit=5");
    }

    [BrowserFact]
    public async Task A_service_that_has_registered_again_keeps_its_lease_and_leased_keys_can_be_kept()
    {
        long old = (await Store.Leases.GrantAsync(TimeSpan.FromMinutes(10))).Id;
        long fresh = (await Store.Leases.GrantAsync(TimeSpan.FromMinutes(10))).Id;
        await Store.Kv.PutAsync("/gone", "x", new PutOptions { LeaseId = old });
        await Store.Kv.PutAsync("/leader", "node-1", new PutOptions { LeaseId = old });
        await Store.Leases.RevokeAsync(old);
        await Store.Kv.PutAsync("/leader", "node-1", new PutOptions { LeaseId = fresh });
        await Store.Kv.PutAsync("/lock", "", new PutOptions { LeaseId = fresh });
        await using Window window = await OpenAsync();
        await window.OpenRollbackAsync("/", "3");
        await window.Field("Also write keys whose lease has ended").CheckAsync();
        await window.CountsAsync("1 to delete, 1 to create, 1 equal");
        await window.PictureAsync("log-leases");
        await window.Field("Keep keys that have a lease as they are").CheckAsync();
        await window.AcceptAsync("1 to create, 2 left out", "Roll back");
        await Store.HoldsAsync("/gone=x", $"/leader=node-1 lease {fresh}", $"/lock= lease {fresh}");
    }

    [BrowserFact]
    public async Task A_key_and_its_history_have_times()
    {
        DateTimeOffset start = DateTimeOffset.UtcNow;
        await Store.Kv.PutAsync("limits", "1");
        await Store.Kv.PutAsync("limits", "2");
        await using Window window = await OpenAsync("keys/limits");
        await Expect(window.Page.Locator(".facts time")).ToHaveCountAsync(2);
        await window.Page.GetByRole(AriaRole.Tab, new() { Name = "History" }).ClickAsync();
        ILocator times = window.Page.GetByRole(AriaRole.Option).Locator("time");
        await Expect(times).ToHaveCountAsync(2);
        DateTimeOffset shown = DateTimeOffset.Parse((await times.First.GetAttributeAsync("datetime"))!, CultureInfo.InvariantCulture);
        Assert.InRange(shown, start.AddSeconds(-1), DateTimeOffset.UtcNow.AddSeconds(1));
    }

    [BrowserFact]
    public async Task Times_are_read_as_people_type_them_in_the_zone_of_the_browser()
    {
        await using Window window = await OpenAsync(options: new() { TimezoneId = "Europe/Berlin" });
        TimeZoneInfo berlin = TimeZoneInfo.FindSystemTimeZoneById("Europe/Berlin");
        DateTime yesterday = TimeZoneInfo.ConvertTime(DateTimeOffset.UtcNow, berlin).Date.AddDays(-1) + new TimeSpan(14, 5, 30);
        Dictionary<string, string> meanings = new()
        {
            ["1,234"] = "1234",
            ["5 Minutes ago"] = "300 s",
            ["an hour ago"] = "3600 s",
            ["1h30m"] = "5400 s",
            ["2026-03-01 0:05"] = "2026-02-28T23:05:00.000Z",
            ["2025-10-26 02:30"] = "refused",
            ["yesterday 14:05:30"] = $"{TimeZoneInfo.ConvertTimeToUtc(yesterday, berlin):s}.000Z",
            ["2025-07-01"] = "2025-06-30T22:00:00.000Z",
            ["2025-07-01T14:05:00+01:00"] = "2025-07-01T13:05:00.000Z",
            ["@1700000000"] = "2023-11-14T22:13:20.000Z",
            ["0"] = "refused",
            ["5 months ago"] = "refused",
            ["1h30"] = "refused",
            ["25:00"] = "refused",
            ["2025-13-01"] = "refused",
        };
        string[] read = await window.Page.EvaluateAsync<string[]>(
            """
            async texts => {
              const { callUndo } = await import('/console/undo-calls.js');
              return Promise.all(texts.map(at => callUndo('moment', { at }).then(
                ({ revision, agoSeconds, time }) => revision ? String(revision) : agoSeconds ? `${Math.round(agoSeconds / 10) * 10} s` : new Date(time).toISOString(),
                failure => failure.code === 3 ? 'refused' : failure.message)));
            }
            """,
            meanings.Keys.ToArray());
        Assert.Equal(meanings.Values, read);
    }

    /// <summary>A proxy that buffers answers lets nothing of a watch through.</summary>
    [BrowserFact]
    public async Task Without_a_watch_the_history_has_the_versions_and_says_what_it_lacks()
    {
        for (int i = 1; i <= 30; i++)
            await Store.Kv.PutAsync("count", $"{i}");
        await Store.Kv.PutAsync("gone", "");
        await Store.Kv.DeleteAsync("gone");
        await using Window window = await OpenAsync("keys/count");
        await window.Page.RouteAsync("**/v3/watch", _ => { });
        await window.Page.GetByRole(AriaRole.Tab, new() { Name = "History" }).ClickAsync();
        ILocator versions = window.Page.GetByRole(AriaRole.Listbox, new() { Name = "Revisions" }).GetByRole(AriaRole.Option);
        await window.SeesAsync("no watch gets through");
        await Expect(versions).ToHaveCountAsync(25);
        await window.Button("Read older versions").ClickAsync();
        await Expect(versions).ToHaveCountAsync(30);
        await Store.Kv.PutAsync("count", "31");
        await Expect(versions.First).ToContainTextAsync("version 31");

        await window.GoToAsync("keys/gone");
        await window.SeesAsync("The key does not exist now. Whether it did before is not known.");
    }
}
