using System.Text.Json;
using System.Text.RegularExpressions;
using Tenet.Hosting;
using static Microsoft.Playwright.Assertions;

namespace Tenet.WebConsole.Tests;

/// <summary>What the section Cluster does to a cluster: the same orders to three members of Tenet and, by <c>tenetctl console</c>, to etcd.</summary>
[Collection(BrowserGroup.Name)]
[Trait("Run", "Long")]
[Trait("Run", "Long")]
public sealed class UpkeepTests(Browser browser) : IDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private readonly HttpClient _http = new() { DefaultRequestHeaders = { { ConsoleSite.Header, "1" } } };

    public void Dispose()
    {
        _http.Dispose();
        _directory.Dispose();
    }

    [BrowserFact]
    public async Task A_Tenet_cluster_is_maintained_from_the_console()
    {
        TenetOptions[] options = Browser.ClusterIn(_directory);
        List<TenetMember> members = [.. await Task.WhenAll(options.Select(one => TenetMember.StartAsync(one)))];
        try
        {
            int leader = await Browser.LeaderOfAsync(members);
            await using Window window = await browser.OpenAsync(members[(leader + 1) % 3].Urls[0], "cluster");
            string clients = $"http://127.0.0.1:{Ports.Next()}";
            await KeepUpAsync(window, members[leader].Urls[0], removed: $"m{leader + 1}", async (name, peer, cluster) => members.Add(await TenetMember.StartAsync(options[0] with
            {
                Member = options[0].Member with
                {
                    Name = name,
                    DataDirectory = _directory[name],
                    InitialCluster = [.. cluster.Split(',').Select(one => one.Split('=')).Select(one => new Server.InitialMember(one[0], [one[1]]))],
                    InitialClusterState = Server.InitialClusterState.Existing,
                    AdvertisePeerUrls = [peer],
                    AdvertiseClientUrls = [clients],
                },
                ListenPeerUrls = [Server.EtcdUrl.Parse(peer)],
                ListenClientUrls = [Server.EtcdUrl.Parse(clients)],
            })));
        }
        finally
        {
            await Task.WhenAll(members.Select(member => member.DisposeAsync().AsTask()));
        }
    }

    [BrowserFact]
    public async Task An_order_reaches_its_member_although_the_command_takes_its_endpoints_in_turn()
    {
        TenetMember[] members = await Task.WhenAll(Browser.ClusterIn(_directory).Select(one => TenetMember.StartAsync(one)));
        try
        {
            await using ServedConsole console = new(ConsoleMode.Write, [.. members.Select(static member => member.Urls[0])]);
            await using Window window = await browser.OpenAsync(console.Url, "cluster");
            for (int round = 0; round < 9; round++)
            {
                int leader = await Browser.LeaderOfAsync(members);
                string next = $"m{((leader + 1) % 3) + 1}";
                await Expect(window.TableRow($"m{leader + 1}").Locator(".tag")).ToHaveTextAsync("leader");
                await window.ChooseAsync($"Maintain {next}", "Make leader…");
                await window.Button("Make leader").ClickAsync();
                await Expect(window.Dialog()).ToHaveCountAsync(0);
                await window.CloseNoticeAsync("Make leader: done");
                await Expect(window.TableRow(next).Locator(".tag")).ToHaveTextAsync("leader");

                int chosen = round % 3;
                await window.ChooseAsync($"Maintain m{chosen + 1}", "Defragment…");
                await window.Button("Defragment").ClickAsync();
                await Expect(window.Dialog()).ToHaveCountAsync(0);
                await window.CloseNoticeAsync("Defragment: done");
                Assert.Contains($"etcd_disk_backend_defrag_duration_seconds_count {(round / 3) + 1}\n", members[chosen].Metrics.Text());
            }
        }
        finally
        {
            await Task.WhenAll(members.Select(member => member.DisposeAsync().AsTask()));
        }
    }

    [BrowserAndEtcdFact]
    public async Task An_etcd_cluster_is_maintained_from_the_console()
    {
        using RealEtcd first = new(_directory["n1"]);
        RealEtcd? second = null;
        int port = Ports.Next();
        await using ServedConsole console = new(ConsoleMode.Write, first.ClientUrl, $"http://127.0.0.1:{port}");
        try
        {
            await using Window window = await browser.OpenAsync(console.Url, "cluster");
            await KeepUpAsync(window, first.ClientUrl, removed: "n1", async (name, peer, cluster) => second = await Task.Run(() => new RealEtcd(
                _directory[name], port, "--name", name, "--initial-cluster-state", "existing", "--initial-cluster", cluster, "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer)));
        }
        finally
        {
            second?.Dispose();
        }
    }

    /// <summary>Compacts, clears an alarm, adds a member, promotes it, makes it the leader, and removes the one that led before.</summary>
    private async Task KeepUpAsync(Window window, string leaderUrl, string removed, Func<string, string, string, Task> startAsync)
    {
        const string Joined = "another";
        // The member that serves the page knows of them when it has answered.
        string pageUrl = new Uri(window.Page.Url).GetLeftPart(UriPartial.Path).TrimEnd('/');
        for (int i = 0; i < 3; i++)
            await CallAsync(pageUrl, "kv/put", new { key = "YQ==", value = "YQ==" });
        await window.Button("Compact…").ClickAsync();
        await window.Button("Compact").ClickAsync();
        await window.SeesAsync("Compacted up to revision 4");
        using (HttpResponseMessage old = await _http.PostAsJsonAsync($"{leaderUrl}/v3/kv/range", new { key = "YQ==", revision = 3 }))
            Assert.Contains("has been compacted", await old.Content.ReadAsStringAsync());

        string id = (await CallAsync(leaderUrl, "maintenance/status", new { })).GetProperty("header").GetProperty("member_id").GetString()!;
        await CallAsync(leaderUrl, "maintenance/alarm", new { action = "ACTIVATE", memberID = id, alarm = "NOSPACE" });
        await window.Page.Keyboard.PressAsync("r");
        await window.SeesAsync("The database has reached its quota");
        await window.Button("Clear").ClickAsync();
        await Expect(window.Page.GetByText("NOSPACE")).ToHaveCountAsync(0);
        Assert.False((await CallAsync(leaderUrl, "maintenance/alarm", new { })).TryGetProperty("alarms", out JsonElement alarms) && alarms.GetArrayLength() > 0);

        string peer = $"http://127.0.0.1:{Ports.Next()}";
        await window.Button("Add member…").ClickAsync();
        await window.Field("Its address for other members").FillAsync(peer);
        await OrderAsync(window, "Add", async () => await window.Page.Locator(".command").CountAsync() > 0);
        // The page says how to start it.
        string command = await window.Page.Locator(".command").InnerTextAsync();
        await window.Page.Keyboard.PressAsync("Escape");
        await startAsync(Joined, peer, Regex.Match(command, @"--initial-cluster (\S+)").Groups[1].Value.Replace("NAME", Joined, StringComparison.Ordinal));
        await Expect(window.TableRow(Joined)).ToContainTextAsync("learner");

        await window.ChooseAsync($"Maintain {Joined}", "Promote…");
        await OrderAsync(window, "Promote", async () => (await window.TableRow(Joined).InnerTextAsync()).Contains("follower", StringComparison.Ordinal));

        await window.ChooseAsync($"Maintain {Joined}", "Make leader…");
        await window.Button("Make leader").ClickAsync();
        await Expect(window.TableRow(Joined).Locator(".tag")).ToHaveTextAsync("leader");

        await window.ChooseAsync($"Maintain {removed}", "Remove…");
        await OrderAsync(window, "Remove", async () => await window.TableRow(removed).CountAsync() == 0);
        await Expect(window.TableRow(Joined)).ToBeVisibleAsync();
    }

    /// <summary>Gives an order until it is carried out. Members refuse it while they have not been connected for long, or a learner lacks data.</summary>
    private static Task OrderAsync(Window window, string button, Func<Task<bool>> isDone) => Eventually.TrueAsync($"the order \"{button}\" is carried out", async complaint =>
    {
        if (await window.Button(button).IsVisibleAsync())
            await window.Button(button).ClickAsync(new() { Timeout = 1000 });
        return await isDone() || complaint.Note(await window.Page.GetByRole(Microsoft.Playwright.AriaRole.Alert).Locator("visible=true").First.InnerTextAsync(new() { Timeout = 1000 }));
    });

    private async Task<JsonElement> CallAsync(string url, string method, object request)
    {
        // With its length, as a browser sends it.
        using StringContent body = new(JsonSerializer.Serialize(request));
        using HttpResponseMessage answer = await _http.PostAsync(new Uri($"{url}/v3/{method}"), body);
        Assert.True(answer.IsSuccessStatusCode, await answer.Content.ReadAsStringAsync());
        return await answer.Content.ReadFromJsonAsync<JsonElement>();
    }
}
