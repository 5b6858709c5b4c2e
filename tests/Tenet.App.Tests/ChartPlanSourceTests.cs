using System.Net;
using System.Text.Json.Nodes;
using Tenet.App.Kubernetes;
using Tenet.Server.Plans;

namespace Tenet.App.Tests;

/// <summary>The stored objects of docs/spec/chart.md, and answers that a sound API server does not give. tests/chart has the real one.</summary>
public sealed class ChartPlanSourceTests : IDisposable
{
    private const string PlanOfVersion1 = """
        {"size": 3, "takesOver": false,
         "restore": {"bumpRevision": 0, "replaces": "cdf818194e3a8c32", "snapshot": "", "time": ""},
         "users": [{"name": "shop", "password": null, "permissions": [{"access": "read", "prefix": "/shop/"}]}]}
        """;

    private const string MarkOfVersion1 = """{"data": {"version": "1", "cluster": "cdf818194e3a8c32", "token": "0123"}}""";

    private readonly DirectoryInfo _account = Directory.CreateTempSubdirectory();
    private readonly Answering _server = new();
    private readonly KubernetesApi _api;
    private readonly ChartPlanSource _source;

    public ChartPlanSourceTests()
    {
        File.WriteAllText(Path.Combine(_account.FullName, "namespace"), "shop");
        File.WriteAllText(Path.Combine(_account.FullName, "token"), "first");
        _api = new KubernetesApi(_server, new Uri("https://127.0.0.1"), _account.FullName);
        _source = new ChartPlanSource(_api, new PlannedMember("db-1-1", "https://db-1-1.db-1-peers:2380"), requiresAuthentication: true, TimeProvider.System);
    }

    public void Dispose()
    {
        _api.Dispose();
        _server.Dispose();
        _account.Delete(recursive: true);
    }

    [Fact]
    public async Task The_plan_and_the_mark_of_version_1_are_read()
    {
        ClusterPlan plan = await ReadAsync(PlanOfVersion1);
        Assert.Equal(["db-1-0", "db-1-1", "db-1-2"], plan.Members.Select(static member => member.Name));
        Assert.Equal(Enumerable.Range(3, 4).Select(static number => $"https://db-1-{number}.db-1-peers:2380"), plan.SurplusUrls);
        Assert.Equal(new PlannedPermission("/shop/", Reads: true, Writes: false), Assert.Single(Assert.Single(plan.Users!).Permissions));
        Assert.True(plan.Restore is { IsFromArchive: true, Replaces: 0xcdf818194e3a8c32 });

        _server.Answer = (200, MarkOfVersion1);
        Assert.Equal(new FoundingMark(0xcdf818194e3a8c32, "0123"), await _source.ReadMarkAsync(CancellationToken.None));
    }

    [Theory]
    [InlineData("\"size\": 3", "\"size\": 0")]
    [InlineData("\"restore\"", "\"other\"")]
    [InlineData("cdf8", "none")]
    public async Task A_damaged_plan_is_not_followed(string right, string wrong) =>
        await Assert.ThrowsAsync<IOException>(() => ReadAsync(PlanOfVersion1.Replace(right, wrong, StringComparison.Ordinal)));

    [Theory]
    [InlineData(404, "<html>a proxy's page</html>")]
    [InlineData(403, """{"reason": "Forbidden"}""")]
    [InlineData(200, """{"data": {"version": "2", "cluster": "1"}}""")]
    [InlineData(200, """{"data": {"version": "1"}}""")]
    public async Task Only_the_API_servers_own_word_means_that_there_is_no_mark(int status, string body)
    {
        _server.Answer = (status, body);
        await Assert.ThrowsAsync<IOException>(() => _source.ReadMarkAsync(CancellationToken.None));
        _server.Answer = (404, """{"reason": "NotFound"}""");
        Assert.Null(await _source.ReadMarkAsync(CancellationToken.None));
    }

    [Fact]
    public async Task A_replaced_token_is_used_at_once()
    {
        await ReadAsync(PlanOfVersion1);
        await File.WriteAllTextAsync(Path.Combine(_account.FullName, "token"), "second");
        await ReadAsync(PlanOfVersion1);
        Assert.Equal("second", _server.Token);
    }

    private Task<ClusterPlan> ReadAsync(string plan)
    {
        _server.Answer = (200, new JsonObject { ["data"] = new JsonObject { ["version"] = "1", ["plan"] = plan } }.ToJsonString());
        return _source.ReadAsync(CancellationToken.None);
    }

    private sealed class Answering : HttpMessageHandler
    {
        public (int Status, string Body) Answer { get; set; }

        public string? Token { get; private set; }

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            Token = request.Headers.Authorization?.Parameter;
            return Task.FromResult(new HttpResponseMessage((HttpStatusCode)Answer.Status) { Content = new StringContent(Answer.Body) });
        }
    }
}
