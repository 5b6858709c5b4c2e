using Microsoft.Playwright;
using Tenet.Client;
using static Microsoft.Playwright.Assertions;

namespace Tenet.WebConsole.Tests;

/// <summary>Deleting a prefix, what a search finds, or a selection; and renaming a folder.</summary>
[Collection(BrowserGroup.Name)]
[Trait("Run", "Long")]
public sealed class DeletionTests(Browser browser) : MemberTestBase(browser)
{
    [BrowserFact]
    public async Task A_deletion_never_begins_with_all_keys_and_follows_the_search()
    {
        await Store.PutAllAsync(3, i => $"/junk/{i}");
        await Store.PutAllAsync(2, i => $"/orders/{i}");
        await using Window window = await OpenAsync();
        await window.ChooseAsync("More", "Delete keys…");
        await window.SeesAsync("Enter the beginning of the keys to delete.");
        await window.Page.Keyboard.PressAsync("Enter");

        // A prefix that happens to cover everything needs typing, however few the keys are.
        await window.Field("Keys that begin with").FillAsync("/");
        await window.SeesAsync("These are all the keys that you can see. Type 5 to go on.");
        await window.Page.Keyboard.PressAsync("Enter");
        await Expect(window.InDialog("Delete")).ToBeDisabledAsync();
        await window.InDialog("Cancel").ClickAsync();
        Assert.Equal(5, (await Store.ContentAsync()).Length);

        await window.Field("Keys that contain").FillAsync("JUNK");
        await window.SeesAsync("3 of 5 keys");
        await window.ChooseAsync("More", "Delete keys…");
        await window.CountsAsync("3 to delete");
        await window.Dialog().GetByText("/junk/1").ClickAsync();
        await Expect(window.Dialog().Locator(".removed")).ToHaveTextAsync("-1");
        await window.Field("Keys that begin with").PressAsync("Enter");
        await window.SeesAsync("Deleted 3 keys");
        await Store.HoldsAsync("/orders/0=0", "/orders/1=1");
    }

    [BrowserFact]
    public async Task The_preview_of_another_prefix_cannot_be_accepted()
    {
        await Store.PutAllAsync(4, i => $"/{i % 2}/{i}");
        await using Window window = await OpenAsync();
        await window.OpenDeletionAsync("/0/");
        await window.CountsAsync("2 to delete");
        TaskCompletionSource isRead = new();
        await window.Page.RouteAsync("**/v3/kv/range", async route =>
        {
            await isRead.Task;
            await route.ContinueAsync();
        });
        await window.Field("Keys that begin with").FillAsync("/1/3");
        await window.Page.Keyboard.PressAsync("Enter");
        await Expect(window.InDialog("Delete")).ToBeDisabledAsync();
        isRead.SetResult();
        await window.AcceptAsync("1 to delete", "Delete");
        await Store.HoldsAsync("/0/0=0", "/0/2=2", "/1/1=1");
    }

    [BrowserFact]
    public async Task A_large_deletion_needs_typing_and_is_undone_whatever_its_size()
    {
        await Store.PutAllAsync(25_000, i => $"/orders/{i}");
        for (int i = 0; i < 3; i++)
            await Store.Kv.PutAsync($"/orders/large/{i}", new string('x', 900_000));
        await Store.Kv.PutAsync("/users/1", "");
        string[] before = await Store.ContentAsync();
        await using Window window = await OpenAsync();
        await window.OpenDeletionAsync("/orders/");
        await window.Page.GetByLabel("Type 25003 to go on").FillAsync("2500");
        await Expect(window.InDialog("Delete")).ToBeDisabledAsync();
        await window.AcceptAsync("25,003 to delete", "Delete", typed: 25_003);
        await Store.HoldsAsync("/users/1=");

        await window.Button("Undo").ClickAsync();
        await window.AcceptAsync("25,003 to create", "Undo");
        await Store.HoldsAsync(before);
        await window.SeesAsync("25,004 keys at revision");
    }

    [BrowserFact]
    public async Task Undo_leaves_out_keys_that_exist_again_or_whose_lease_has_ended()
    {
        long ending = (await Store.Leases.GrantAsync(TimeSpan.FromMinutes(10))).Id;
        long lasting = (await Store.Leases.GrantAsync(TimeSpan.FromMinutes(10))).Id;
        await Store.Kv.PutAsync("/a/again", "old");
        await Store.Kv.PutAsync("/a/ending", "1", new PutOptions { LeaseId = ending });
        await Store.Kv.PutAsync("/a/lasting", "2", new PutOptions { LeaseId = lasting });
        await Store.Kv.PutAsync("/b", "");
        await using Window window = await OpenAsync();
        await window.OpenDeletionAsync("/a/");
        await window.AcceptAsync("3 to delete", "Delete");
        await Store.Leases.RevokeAsync(ending);
        await Store.Kv.PutAsync("/a/again", "new");

        await window.ChooseAsync("More", "Undo \"Delete keys\"…");
        await window.SeesAsync("Kept as they are, because they were written since (1)");
        await window.SeesAsync("Left out, because their lease has ended (1)");
        await window.AcceptAsync("1 to create, 2 left out", "Undo");
        await Store.HoldsAsync("/a/again=new", $"/a/lasting=2 lease {lasting}", "/b=");
    }

    [BrowserFact]
    public async Task Keys_and_folders_are_selected_and_deleted_together()
    {
        foreach (string key in new[] { "a", "b", "c", "d", "e/1", "e/2", "f", "g" })
            await Store.Kv.PutAsync(key, "");
        await using Window window = await OpenAsync();
        ILocator rows = window.Page.GetByRole(AriaRole.Treeitem);
        await rows.Nth(0).ClickAsync(new() { Modifiers = [KeyboardModifier.Control] });
        await rows.Nth(2).ClickAsync(new() { Modifiers = [KeyboardModifier.Shift] });
        await window.SeesAsync("3 keys selected");
        await rows.Nth(1).ClickAsync();
        await rows.Nth(4).ClickAsync(new() { Position = new() { X = 18, Y = 14 } });
        await window.Page.Keyboard.PressAsync("ArrowDown");
        await window.Page.Keyboard.PressAsync("Space");
        await window.SeesAsync("1 folder and 3 keys selected");
        await window.Page.Keyboard.PressAsync("Delete");
        await window.AcceptAsync("5 to delete", "Delete");
        await Store.HoldsAsync("b=", "d=", "g=");
        await Expect(window.Button("What changed…")).ToBeVisibleAsync();
    }

    [BrowserFact]
    public async Task A_folder_is_renamed_with_its_values_and_leases_and_renamed_back_by_Undo()
    {
        long lease = (await Store.Leases.GrantAsync(TimeSpan.FromMinutes(10))).Id;
        await Store.Kv.PutAsync("/old/bytes", new byte[] { 0, 255 });
        await Store.Kv.PutAsync("/old/deep/bytes", "1", new PutOptions { LeaseId = lease });
        await Store.Kv.PutAsync("/new/bytes", "in the way");
        await Store.Kv.PutAsync("/older", "stays");
        string[] before = await Store.ContentAsync();
        await using Window window = await OpenAsync();
        await window.Row("/old/").ClickAsync();
        await window.ChooseAsync("More for this folder", "Rename the folder…");
        await window.Field("New name").FillAsync("/old/deep/");
        await window.SeesAsync("/old/deep/bytes would be both an old and a new name.");
        await window.Field("New name").FillAsync("/new/");
        await window.AcceptAsync("2 to delete, 1 to change, 1 to create", "Rename");
        await window.SeesAsync("Renamed 2 keys");
        await Store.HoldsAsync("/new/bytes=\0\u00ff", $"/new/deep/bytes=1 lease {lease}", "/older=stays");

        await window.Button("Undo").ClickAsync();
        await window.AcceptAsync("1 to delete, 1 to change, 2 to create", "Undo");
        await Store.HoldsAsync(before);
    }
}
