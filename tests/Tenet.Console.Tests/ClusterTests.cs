using System.Text.RegularExpressions;
using Microsoft.Playwright;
using Tenet.Client;
using Tenet.Hosting;
using Tenet.Transport.Tls;
using static Microsoft.Playwright.Assertions;

namespace Tenet.WebConsole.Tests;

[Collection(BrowserGroup.Name)]
[Trait("Run", "Long")]
public sealed class ClusterTests(Browser browser)
{
    [BrowserFact]
    public async Task A_line_says_when_certificates_expire_and_marks_the_one_to_renew()
    {
        using TemporaryDirectory directory = new();
        using TestAuthority authority = new(directory.Path);
        DateTimeOffset end = DateTimeOffset.UtcNow.AddDays(1);
        (TestPair clients, TestPair peers) = (authority.Issue("server", "server", end.AddDays(-9), end, "127.0.0.1"), authority.Issue("peer", "peer"));
        await using TenetMember member = await TenetMember.StartAsync(TenetOptions.InMemory() with
        {
            ListenClientUrls = [Server.EtcdUrl.Parse("https://127.0.0.1:0")],
            ClientTls = new TlsSettings { CertFile = clients.CertFile, KeyFile = clients.KeyFile },
            PeerTls = new TlsSettings { CertFile = peers.CertFile, KeyFile = peers.KeyFile },
            Console = ConsoleMode.Read,
        });
        await using Window window = await browser.OpenAsync(member.Urls[0], "cluster");
        await Expect(window.Page.Locator(".certificates .bad")).ToHaveTextAsync(FormattableString.Invariant($"client until {end:yyyy-MM-dd HH:mm} UTC: renew it"));
        await Expect(window.Page.Locator(".certificates .plain")).ToContainTextAsync("peer until");
        await window.PictureAsync("certificates");
    }

    [BrowserFact]
    public async Task All_members_are_shown_and_maintained_from_one_members_console()
    {
        using TemporaryDirectory directory = new();
        TenetOptions[] options = Browser.ClusterIn(directory);
        TenetMember[] members = await Task.WhenAll(options.Select(one => TenetMember.StartAsync(one)));
        try
        {
            int leader = await Browser.LeaderOfAsync(members);
            int watched = (leader + 1) % 3;
            int other = (leader + 2) % 3;
            await using Window window = await browser.OpenAsync(members[watched].Urls[0], "cluster");
            await Expect(window.TableRow($"m{watched + 1}")).ToContainTextAsync("follower");
            await Expect(window.TableRow($"m{other + 1}")).ToContainTextAsync("follower");
            await Expect(window.TableRow($"m{leader + 1}").Locator(".tag")).ToHaveTextAsync("leader");
            await Expect(window.Page.GetByText($"Tenet {Foundation.ProductVersion.Text}")).ToHaveCountAsync(4);

            // The order goes to the leader, which is not the member of this page.
            await window.ChooseAsync($"Maintain m{other + 1}", "Make leader…");
            await window.Button("Make leader").ClickAsync();
            await Expect(window.TableRow($"m{other + 1}").Locator(".tag")).ToHaveTextAsync("leader");
            Assert.True(members[other].Member.Status.IsLeader);

            await window.SeesAsync($"Charts of m{watched + 1}");
            await window.ChooseAsync($"Maintain m{leader + 1}", "Defragment…");
            await Expect(window.Page.GetByRole(AriaRole.Dialog)).ToContainTextAsync(await window.Page.Locator(".cluster-name").InnerTextAsync());
            await window.Button("Defragment").ClickAsync();
            await window.SeesAsync("Defragment: done");
            Assert.Contains("etcd_disk_backend_defrag_duration_seconds_count 1\n", members[leader].Metrics.Text());
            await window.PictureAsync("cluster");

            // Addresses for clients can lead to another member, such as http://localhost:2379, the default.
            await window.Page.RouteAsync("**/console/at/**", route => route.FulfillAsync(new() { Body = "{\"header\":{\"member_id\":\"1\"}}" }));
            await window.Page.Keyboard.PressAsync("r");
            await Expect(window.TableRow($"m{other + 1}")).ToContainTextAsync("Another member answers at its address for clients.");
        }
        finally
        {
            await Task.WhenAll(members.Select(member => member.DisposeAsync().AsTask()));
        }
    }

    [BrowserFact]
    public async Task A_member_is_added_and_a_snapshot_saved()
    {
        await using TenetMember member = await Browser.StartMemberAsync();
        await using TenetClient client = member.CreateClient();
        await client.Kv.PutAsync("a", new string('x', 100_000));
        await using Window window = await browser.OpenAsync(member.Urls[0], "cluster");
        // The member has kept what the charts show. Its memory is that of this process, which earlier tests may have grown beyond a gigabyte.
        await Expect(window.Page.Locator(".chart").Filter(new() { HasText = "Memory" })).ToContainTextAsync(new Regex(@"^Memory[1-9][0-9.]* [MG]B"));
        IDownload file = await window.Page.RunAndWaitForDownloadAsync(() => window.Button("Snapshot").ClickAsync());
        byte[] snapshot = await File.ReadAllBytesAsync(await file.PathAsync());
        // Pages of a database, and the checksum that restoring asks for.
        Assert.Equal(32, snapshot.Length % 512);
        Assert.Equal(System.Security.Cryptography.SHA256.HashData(snapshot.AsSpan(..^32)), snapshot[^32..]);

        await window.Button("Add member…").ClickAsync();
        await window.Field("Its address for other members").FillAsync("http://127.0.0.1:1");
        await window.Button("Add").ClickAsync();
        await window.SeesAsync("--initial-cluster-state existing");
        await window.Page.Keyboard.PressAsync("Escape");
        await Expect(window.TableRow("not started yet")).ToContainTextAsync("learner");
    }

    [BrowserFact]
    public async Task A_full_database_raises_an_alarm_that_can_be_cleared()
    {
        TenetOptions options = TenetOptions.InMemory() with { Console = ConsoleMode.Write, ListenClientUrls = [Server.EtcdUrl.Parse("http://127.0.0.1:0")] };
        await using TenetMember member = await TenetMember.StartAsync(options with { Member = options.Member with { QuotaBackendBytes = 100_000 } });
        await using TenetClient client = member.CreateClient();
        await Assert.ThrowsAnyAsync<Exception>(async () =>
        {
            // The size of the file counts, which grows with the next commit.
            for (int i = 0; i < 10_000; i++)
                await client.Kv.PutAsync($"{i % 100}", new string('x', 20_000));
        });
        await using Window window = await browser.OpenAsync(member.Urls[0], "cluster");
        await window.SeesAsync("The database has reached its quota");
        await window.Button("Clear").ClickAsync();
        await Eventually.TrueAsync("the alarm is off", () => member.Member.Status.Alarms.Count == 0);
        await Expect(window.Page.GetByText("NOSPACE")).ToHaveCountAsync(0);
    }
}
