using Tenet.Server;
using Tenet.Server.Plans;

namespace Tenet.Hosting.Tests;

/// <summary>Members with a plan, on real sockets and threads.</summary>
public sealed class PlannedMemberTests : IDisposable
{
    private readonly HttpClient _http = new();
    private readonly CancellationTokenSource _stop = new(2 * Eventually.Limit);
    private readonly PlannedMember[] _planned = [new("a", NewUrl()), new("b", NewUrl()), new("c", NewUrl())];
    private readonly string[] _pages = [NewUrl(), NewUrl(), NewUrl()];
    private readonly Source _source = new();

    public void Dispose()
    {
        _stop.Cancel();
        _stop.Dispose();
        _http.Dispose();
    }

    [Fact]
    public async Task A_member_that_waits_is_alive_and_says_why_it_is_not_ready()
    {
        Task<TenetMember> starting = StartAsync(0);
        await ShowsAsync(0, "/readyz", "503 [-]start failed: there is no plan");
        await ShowsAsync(0, "/livez", "200 ok");
        Assert.Null(_source.Mark);

        Resize(1);
        await using TenetMember member = await starting;
        await ShowsAsync(0, "/readyz?verbose", "[+]reachable ok");
        Assert.Matches("^[0-9a-f]{32}$", _source.Mark?.Token);
    }

    [Fact]
    public async Task Empty_members_of_a_lost_cluster_wait_until_they_are_stopped()
    {
        Resize(2);
        _source.Mark = new FoundingMark(0xab, "");
        Task<TenetMember>[] starting = [StartAsync(1), StartAsync(0)];
        await ShowsAsync(0, "/readyz", "503 [-]start failed: the cluster ab was founded here, and no member has its data. Restore it");
        await _stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.WhenAll(starting));
    }

    [Fact]
    [Trait("Run", "Long")]
    public async Task Three_members_found_one_cluster_and_two_of_them_leave_at_once()
    {
        Resize(3);
        TenetMember[] members = await Task.WhenAll(Enumerable.Range(0, 3).Select(StartAsync));
        await using TenetMember first = members[0];
        for (int i = 0; i < members.Length; i++)
            await ShowsAsync(i, "/readyz", "200 ok");

        Resize(1);
        await Task.WhenAll(members[1..].Select(static member => member.DisposeAsync().AsTask()));
        await ShowsAsync(0, "/readyz", "200 ok");
    }

    private static string NewUrl() => $"http://127.0.0.1:{Ports.Next()}";

    private void Resize(int size) => _source.Plan = new ClusterPlan(_planned[..size]) { SurplusUrls = [.. _planned[size..].Select(static planned => planned.PeerUrl)], Users = [] };

    private Task<TenetMember> StartAsync(int index)
    {
        (string name, string url) = _planned[index];
        TenetOptions options = TenetOptions.InMemory(name);
        options = options with
        {
            Member = options.Member with { AdvertisePeerUrls = [url], InitialCluster = [new(name, [url])], BcryptCost = 4 },
            ListenPeerUrls = [EtcdUrl.Parse(url)],
            ListenMetricsUrls = [EtcdUrl.Parse(_pages[index])],
            Plan = _source,
        };
        return TenetMember.StartAsync(options, new RecordingLog(), _stop.Token);
    }

    private Task ShowsAsync(int index, string path, string text) => Eventually.TrueAsync($"{path} shows {text}", async complaint =>
    {
        try
        {
            using HttpResponseMessage page = await _http.GetAsync(new Uri(_pages[index] + path));
            complaint.Text = $"{(int)page.StatusCode} {await page.Content.ReadAsStringAsync()}";
            return complaint.Text.Contains(text, StringComparison.Ordinal);
        }
        catch (HttpRequestException failure)
        {
            return complaint.Note(failure.Message);
        }
    });

    private sealed class Source : IPlanSource
    {
        public ClusterPlan? Plan { get; set; }

        public FoundingMark? Mark { get; set; }

        public bool RequiresAuthentication => true;

        public string AdviceAfterLoss => "Restore it";

        public Task<ClusterPlan> ReadAsync(CancellationToken cancellation) => Task.FromResult(Plan ?? throw new IOException("there is no plan"));

        public Task<FoundingMark?> ReadMarkAsync(CancellationToken cancellation) => Task.FromResult(Mark);

        public Task WriteMarkAsync(FoundingMark mark, CancellationToken cancellation) => Task.FromResult(Mark = mark);
    }
}
