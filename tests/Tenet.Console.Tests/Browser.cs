using Microsoft.Playwright;
using Tenet.Hosting;
using Tenet.TestSupport.Processes;

namespace Tenet.WebConsole.Tests;

/// <summary>One Chromium for all tests.</summary>
public sealed class Browser : IAsyncLifetime
{
    private IPlaywright? _playwright;
    private IBrowser? _browser;

    /// <summary>The program, from Debian's package or another one that puts it on the PATH; null if there is none.</summary>
    public static string? Program { get; } = Tool.InPath("chromium", "chromium-browser", "google-chrome");

    /// <summary>Why tests with a browser are skipped; null if they are not.</summary>
    public static string? WhyNone => Program is null ? "needs Chromium on the PATH (apt-get install chromium)" : null;

    public async Task InitializeAsync()
    {
        if (Program is null)
            return;
        // On a busy machine, everything takes longer.
        Assertions.SetDefaultExpectTimeout(30_000);
        _playwright = await Playwright.CreateAsync();
        _browser = await _playwright.Chromium.LaunchAsync(new BrowserTypeLaunchOptions
        {
            ExecutablePath = Program,
            Args = ["--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking", "--disable-component-update", "--disable-sync"],
        });
    }

    public async Task DisposeAsync()
    {
        if (_browser is not null)
            await _browser.DisposeAsync();
        _playwright?.Dispose();
    }

    /// <summary>Starts a member in memory that serves the console.</summary>
    public static Task<TenetMember> StartMemberAsync(ConsoleMode mode = ConsoleMode.Write) =>
        TenetMember.StartAsync(TenetOptions.InMemory() with { Console = mode, ListenClientUrls = [Server.EtcdUrl.Parse("http://127.0.0.1:0")] });

    /// <summary>The options of a cluster of three members with the console, on disk.</summary>
    internal static TenetOptions[] ClusterIn(TemporaryDirectory directory)
    {
        Server.InitialMember[] founders = [.. Enumerable.Range(1, 3).Select(i => new Server.InitialMember($"m{i}", [$"http://127.0.0.1:{Ports.Next()}"]))];
        return [.. founders.Select(founder =>
        {
            string clients = $"http://127.0.0.1:{Ports.Next()}";
            return new TenetOptions
            {
                Member = new Server.MemberOptions
                {
                    Name = founder.Name,
                    DataDirectory = directory[founder.Name],
                    InitialCluster = founders,
                    AdvertisePeerUrls = founder.PeerUrls,
                    AdvertiseClientUrls = [clients],
                },
                ListenClientUrls = [Server.EtcdUrl.Parse(clients)],
                ListenPeerUrls = [Server.EtcdUrl.Parse(founder.PeerUrls[0])],
                Console = ConsoleMode.Write,
            };
        })];
    }

    /// <summary>The index of the member that leads. Busy members may elect more than once.</summary>
    internal static async Task<int> LeaderOfAsync(IReadOnlyList<TenetMember> members)
    {
        int leader = -1;
        await Eventually.TrueAsync("a member leads", () => (leader = members.ToList().FindIndex(member => member.Member.Status.IsLeader)) >= 0);
        return leader;
    }

    /// <summary>Opens the console of a member.</summary>
    /// <param name="url">The member's URL.</param>
    /// <param name="place">The part of the address after #.</param>
    /// <param name="options">Size of the window and the like.</param>
    public async Task<Window> OpenAsync(string url, string place = "keys", BrowserNewContextOptions? options = null)
    {
        IBrowserContext context = await _browser!.NewContextAsync(options ?? new() { ViewportSize = new() { Width = 1280, Height = 800 }, IgnoreHTTPSErrors = true });
        if (int.TryParse(Environment.GetEnvironmentVariable("TENET_BROWSER_DELAYS"), out int seed))
            await DelayCallsAsync(context, seed);
        Window window = new(await context.NewPageAsync(), new Uri(url));
        await window.Page.GotoAsync($"{url}/#{place}");
        return window;
    }

    /// <summary>Holds back every third call of the page or so, as a busy machine does. Answers then arrive in another order than they were asked for.</summary>
    private static async Task DelayCallsAsync(IBrowserContext context, int seed) => await context.AddInitScriptAsync($$"""
        {
          const send = fetch;
          let state = {{seed}} >>> 0;
          const next = () => (state = Math.imul(state, 1664525) + 1013904223 >>> 0) / 2 ** 32;
          const pause = () => next() < 0.17 ? new Promise(resolve => setTimeout(resolve, next() * 700)) : undefined;
          window.fetch = async (...request) => {
            await pause();
            const response = await send(...request);
            await pause();
            return response;
          };
        }
        """);
}
