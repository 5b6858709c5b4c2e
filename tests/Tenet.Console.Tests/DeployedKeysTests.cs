using System.Text.RegularExpressions;
using Microsoft.Playwright;
using Tenet.Archive;
using Tenet.Client;
using Tenet.Client.Calls;
using Tenet.Protocol.Authpb;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Tenetpb;
using static Microsoft.Playwright.Assertions;

namespace Tenet.WebConsole.Tests;

/// <summary>Import, deletion and rollback with TLS and users, below a proxy's sub-path.</summary>
[Collection(BrowserGroup.Name)]
public sealed class DeployedKeysTests(Browser browser)
{
    private static readonly ClientMethod<BackupStatusRequest, BackupStatusResponse> BackupStatusMethod = ClientMethod.Of<BackupStatusRequest, BackupStatusResponse>(Routes.BackupStatus.Path);

    [BrowserFact]
    [Trait("Run", "Long")]
    public async Task A_user_imports_deletes_and_rolls_back_to_a_time_within_her_rights()
    {
        await using Deployment deployment = await Deployment.StartAsync();
        await using Window window = await ImportAndDeleteAsync(deployment, KeySteps.TimeBetweenWritesAsync);
        await Expect(window.Page.Locator("div.member")).ToContainTextAsync($"etcd API 3.7.1Tenet {Foundation.ProductVersion.Text}");
        await deployment.OtherClient.HoldsAsync();
    }

    [BrowserAndNativeFact]
    public async Task The_native_program_serves_the_same()
    {
        await using Deployment deployment = await Deployment.StartNativeAsync();
        await using Window window = await ImportAndDeleteAsync(deployment, KeySteps.TimeBetweenWritesAsync);
        await deployment.OtherClient.HoldsAsync();
    }

    [BrowserAndEtcdFact]
    [Trait("Run", "Long")]
    public async Task Against_etcd_the_same_works_with_revisions()
    {
        await using Deployment deployment = await Deployment.StartEtcdAsync();
        await using Window window = await ImportAndDeleteAsync(deployment, async () => $"{await deployment.Client.RevisionAsync()}");
        await deployment.Client.Kv.CompactAsync(await deployment.Client.RevisionAsync());
        await window.OpenRollbackAsync("/app/", "5m");
        await window.SeesAsync("this endpoint keeps no times of revisions");
        await window.Field("Back to").FillAsync("2");
        await window.SeesAsync("Revision 2 has been compacted");
        await window.SeesAsync("This endpoint cannot read an archive");
    }

    [BrowserAndEtcdFact]
    [Trait("Run", "Long")]
    public async Task Transactions_shrink_to_what_the_cluster_allows()
    {
        using TemporaryDirectory directory = new();
        using RealEtcd etcd = new(directory["etcd"], "--max-txn-ops", "8");
        await using ServedConsole console = new(ConsoleMode.Write, etcd.ClientUrl);
        await using Window window = await browser.OpenAsync(console.Url);
        await window.ChooseAsync("More", "Import…");
        await window.PickFileAsync(string.Concat(Enumerable.Range(0, 30).Select(i => $"/app/{i}: x\n")));
        await window.AcceptAsync("30 to create", "Import");
        await window.SeesAsync("30 keys at revision");
    }

    [BrowserFact]
    [Trait("Run", "Long")]
    public async Task Where_the_history_is_compacted_Undo_and_rollback_read_the_archive_for_root()
    {
        using TemporaryDirectory directory = new();
        await using Deployment deployment = await Deployment.StartAsync(options => options with
        {
            Member = options.Member with { ArchiveInterval = TimeSpan.FromMilliseconds(200) },
            Archive = new DirectoryStore(Foundation.Files.OsFileSystem.Instance, Directory.CreateDirectory(directory["archive"]).FullName),
        });
        TenetClient client = deployment.Client;
        await ArchivedAsync(client);
        await client.PutAllAsync(3, i => $"/app/{i}");
        string[] first = await client.ContentAsync();
        long revision = await client.RevisionAsync();
        await client.Kv.PutAsync("/app/0", "later");
        string[] second = await client.ContentAsync();

        await using Window window = await deployment.OpenAsync(browser);
        await window.OpenDeletionAsync("/app/");
        await window.AcceptAsync("3 to delete", "Delete", typed: 3);
        await client.Kv.CompactAsync(await client.RevisionAsync());
        await ArchivedAsync(client);
        await window.ChooseAsync("More", "Undo");
        await window.AcceptAsync("3 to create", "Undo");
        await client.HoldsAsync(second);

        await window.OpenRollbackAsync("/", $"{revision}");
        await window.SeesAsync("The past values come from the archive.");
        await window.AcceptAsync("1 to change, 2 equal", "Roll back");
        await client.HoldsAsync(first);

        await ArchivedAsync(client);
        string time = await KeySteps.TimeBetweenWritesAsync();
        await client.Kv.DeleteAsync("/app/1");
        await ArchivedAsync(client);
        await client.Kv.CompactAsync(await client.RevisionAsync());
        await window.OpenRollbackAsync("/app/", time);
        await window.AcceptAsync("1 to create, 2 equal", "Roll back");
        await client.HoldsAsync(first);

        await window.GoToAsync("keys//app/0");
        await window.Field("As of").FillAsync($"{revision + 1}");
        await window.Page.Keyboard.PressAsync("Enter");
        await Expect(window.Page.Locator(".foot")).ToContainTextAsync(new Regex("^3 keys .*from the archive"));
        await Expect(window.Page.GetByRole(AriaRole.Treeitem).Locator(".name")).ToHaveTextAsync(["/app/", "0", "1", "2"]);
        await window.SeesAsync("later");

        await window.GoToAsync($"history/?since={revision}&until={revision + 1}");
        await window.Page.GetByTitle("Show the differences").ClickAsync();
        await Expect(window.Page.Locator(".removed, .added")).ToHaveTextAsync(["-0", "+later"]);

        await using Window alice = await deployment.OpenAsync(browser, user: Deployment.Alice);
        await alice.OpenRollbackAsync("/app/", $"{revision}");
        await alice.SeesAsync("only root may read what has been compacted");
    }

    private static async Task ArchivedAsync(TenetClient client)
    {
        long revision = await client.RevisionAsync();
        await Eventually.TrueAsync("the archive has all writes", async _ =>
        {
            BackupStatusResponse status = await client.Invoker.UnaryAsync(BackupStatusMethod, new BackupStatusRequest(), new CallOptions());
            return status.Oldest is not null && status.Archived?.Revision >= revision;
        });
    }

    /// <summary>Alice imports keys, deletes them and rolls the deletion back.</summary>
    /// <param name="deployment">The cluster.</param>
    /// <param name="now">Gives what she types to get back to the present state.</param>
    private async Task<Window> ImportAndDeleteAsync(Deployment deployment, Func<Task<string>> now)
    {
        TenetClient client = deployment.Client;
        await client.Kv.PutAsync("/secret", "1");
        await client.Kv.PutAsync("/shared/motd", "hello");
        await client.Auth.GrantPermissionAsync("app", Permission.Types.Type.Read, KeyRange.Prefix("/shared/"));
        Window window = await deployment.OpenAsync(browser, user: Deployment.Alice);
        await window.SeesAsync("1 key that alice may read");
        await window.ChooseAsync("More", "Import…");
        await Expect(window.Page.Locator(".cluster-name")).ToHaveTextAsync(new Regex(@" \([0-9a-f]{8}\)$"));
        await Expect(window.Dialog().Locator(".of-cluster b")).ToHaveTextAsync(await window.Page.Locator(".cluster-name").InnerTextAsync());
        await window.PickFileAsync("/app/city: Zürich\n/secret: 2\n");
        await window.SeesAsync("alice may not change 1 key of these, such as /secret.");
        await window.PickFileAsync("/app/city: Zürich\n/app/port: 8080\n");
        await window.AcceptAsync("2 to create", "Import");
        string[] imported = ["/app/city=Z\u00c3\u00bcrich", "/app/port=8080", "/secret=1", "/shared/motd=hello"];
        await client.HoldsAsync(imported);
        string when = await now();

        await window.OpenDeletionAsync("/");
        await window.SeesAsync("alice may not change 1 key of these, such as /shared/motd.");
        await Expect(window.InDialog("Delete")).ToBeDisabledAsync();
        await window.Field("Keys that begin with").FillAsync("/app/");
        await window.AcceptAsync("2 to delete", "Delete");
        await client.HoldsAsync("/secret=1", "/shared/motd=hello");

        await window.OpenRollbackAsync("/secret", when);
        await Expect(window.Dialog().GetByRole(AriaRole.Alert)).ToHaveTextAsync("You may not read any key with this prefix.");
        await Expect(window.InDialog("Roll back")).ToBeDisabledAsync();
        await window.Field("Keys that begin with").FillAsync("/");
        await window.SeesAsync("This covers only the keys that you may read.");
        await Expect(window.Page.GetByText("/secret")).ToHaveCountAsync(0);
        await window.AcceptAsync("2 to create, 1 equal", "Roll back");
        await client.HoldsAsync(imported);
        return window;
    }
}
