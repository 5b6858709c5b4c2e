using System.Collections.Concurrent;
using System.IO.Pipelines;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using Tenet.Client;
using Tenet.Client.Calls;
using Tenet.Hosting;
using Tenet.Protocol.Authpb;
using Tenet.WebConsole.Undoing;

namespace Tenet.WebConsole.Tests;

/// <summary>The routes below /console/undo/, without the page's own checks before them.</summary>
public sealed class UndoRouteTests
{
    private const string Everything = """{"ranges":[{"key":"AA==","end":"AA=="}],"since":"1","at":"2"}""";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_user_has_her_own_rights_and_is_named_as_the_author(bool isTool)
    {
        ConcurrentQueue<string> audit = new();
        await using TenetMember member = await TenetMember.StartAsync(Options() with { Audit = new(lines => audit.Enqueue(Encoding.UTF8.GetString(lines))) });
        await using TenetClient root = await AddUsersAsync(member);
        await root.Kv.PutAsync("/secret", "1");
        await using ServedConsole? tool = isTool ? new(ConsoleMode.Write, member.Urls[0]) : null;
        using Page page = new(tool?.Url ?? member.Urls[0]);
        foreach (string route in new[] { "point", "state", "history", "difference", "rollback" })
            Assert.Contains("user name is empty", await page.UndoAsync(route, Everything));
        Assert.Contains("user name is empty", await page.UndoAsync("write", Creation(member, "/app/a")));

        await page.SignInAsync();
        foreach (string route in new[] { "state", "difference", "rollback" })
            Assert.Contains("permission denied", await page.UndoAsync(route, Everything));
        Assert.Contains("permission denied", await page.UndoAsync("inverse", Creation(member, "/secret")));
        Assert.Contains("permission denied", await page.UndoAsync("write", Creation(member, "/app/b", "/other")));
        await page.UndoAsync("write", Creation(member, "/app/a"));
        await root.HoldsAsync("/app/a=", "/secret=1");
        string history = await page.UndoAsync("history", Everything);
        Assert.Contains("\"author\":\"alice\"", history);
        Assert.Contains("Keys that you may not read are left out", history);
        Assert.DoesNotContain(Convert.ToBase64String("/secret"u8), history);
        await Eventually.TrueAsync("the write is audited", () => string.Concat(audit).Split('\n').Any(line => new[] { "Txn", "alice", "/app/a", "127.0.0.1" }.All(line.Contains)));
    }

    [Fact]
    public async Task A_read_only_console_plans_but_never_writes()
    {
        await using TenetMember member = await Browser.StartMemberAsync(ConsoleMode.Read);
        await using TenetClient store = member.CreateClient();
        await using ServedConsole tool = new(ConsoleMode.Read, member.Urls[0]);
        foreach (string url in new[] { member.Urls[0], tool.Url })
        {
            using Page page = new(url);
            Assert.Contains("\"end\"", await page.UndoAsync("rollback", Everything));
            Assert.Contains("read-only", await page.UndoAsync("write", Creation(member, "a")));
            page.DefaultRequestHeaders.Clear();
            Assert.Contains("404", await page.UndoAsync("write", Creation(member, "a")));
        }

        await store.HoldsAsync();
    }

    [Theory]
    [InlineData("root", "CommonName of client")]
    [InlineData("", "user name is empty")]
    [Trait("Run", "Long")]
    public async Task A_certificate_opens_no_more_than_at_the_gateway(string name, string refusal)
    {
        using TemporaryDirectory directory = new();
        using TestAuthority authority = new(Directory.CreateDirectory(directory["ca"]).FullName);
        (TestPair own, TestPair user) = (authority.Issue("member", "root", "127.0.0.1"), authority.Issue("user", name, "127.0.0.1"));
        TenetOptions options = Options();
        await using TenetMember member = await TenetMember.StartAsync(options with
        {
            Member = options.Member with { ClientCertAuth = true },
            ListenClientUrls = [Server.EtcdUrl.Parse("https://127.0.0.1:0")],
            ClientTls = new() { CertFile = own.CertFile, KeyFile = own.KeyFile, TrustedCaFile = authority.File, ClientCertAuth = true },
        });
        using X509Certificate2 certificate = X509Certificate2.CreateFromPemFile(user.CertFile, user.KeyFile);
        using HttpClientHandler tls = new() { ClientCertificates = { certificate }, ServerCertificateCustomValidationCallback = (_, shown, _, _) => shown?.Issuer == certificate.Issuer };
        using Page page = new(member.Urls[0], tls);
        await page.UndoAsync("write", Creation(member, "a"));
        Assert.Contains($"\"author\":\"{name}\"", await page.UndoAsync("history", Everything));

        await using TenetClient root = await AddUsersAsync(member);
        Assert.Contains(refusal, await page.SendAsync("v3/kv/range", """{"key":"YQ=="}"""));
        Assert.Contains(refusal, await page.UndoAsync("history", Everything));
        Assert.Contains(refusal, await page.UndoAsync("write", Creation(member, "b")));
        await root.HoldsAsync("a=");
    }

    [Fact]
    public async Task Bad_and_large_requests_are_refused_with_a_reason()
    {
        await using TenetMember member = await Browser.StartMemberAsync();
        await using TenetClient store = member.CreateClient();
        using Page page = new(member.Urls[0]);
        string[] bodies = ["", "[]", "{}", """{"ranges":[1],"changes":[{"key":"YQ=="}]}""", """{"ranges":[{"end":"*"}],"cluster":-1}""", $"[{string.Join(',', new int[200_000])}]"];
        foreach (string body in bodies)
        {
            Assert.Contains("\"code\":3", await page.UndoAsync("rollback", body));
            Assert.Contains("\"code\":3", await page.UndoAsync("write", body));
        }

        Assert.Contains("but the preview was of cluster", await page.UndoAsync("write", """{"cluster":"1","changes":[{"key":"YQ==","after":{}}]}"""));
        await store.HoldsAsync();

        await store.PutAllAsync(100, i => $"{i}");
        using MemoryStream request = new(Encoding.UTF8.GetBytes(Everything)), answer = new();
        await new ConsoleUndo(1000, allowanceBytes: 5000).AnswerAsync("/console/undo/rollback", request, answer, store.Invoker, CallOptions.None, CancellationToken.None);
        Assert.EndsWith("Select fewer, or use tenetctl\"}}\n", Encoding.UTF8.GetString(answer.ToArray()));
    }

    [Fact]
    public async Task A_third_search_waits_and_a_write_does_not()
    {
        await using TenetMember member = await Browser.StartMemberAsync();
        await using TenetClient store = member.CreateClient();
        using Page page = new(member.Urls[0]);
        Pipe[] slow = [new(), new()];
        Task[] searches = [.. slow.Select(body => SearchAsync(body.Reader.AsStream(), Stream.Null))];
        using MemoryStream request = new(Encoding.UTF8.GetBytes(Everything)), answer = new();
        Task third = SearchAsync(request, answer);
        await page.UndoAsync("write", Creation(member, "a"));
        long readMeanwhile = request.Position;
        Array.ForEach(slow, body => body.Writer.Complete());
        await Task.WhenAll([.. searches, third]);
        Assert.Equal(0, readMeanwhile);
        Assert.Contains("\"created\":1", Encoding.UTF8.GetString(answer.ToArray()));

        Task SearchAsync(Stream body, Stream lines) => ConsoleUndo.ForTool.AnswerAsync("/console/undo/history", body, lines, store.Invoker, CallOptions.None, CancellationToken.None);
    }

    [Fact]
    public async Task Tied_changes_share_a_revision_when_transactions_must_shrink()
    {
        TenetOptions options = Options();
        await using TenetMember member = await TenetMember.StartAsync(options with { Member = options.Member with { MaxTransactionOperations = 3 } });
        await using TenetClient store = member.CreateClient();
        using Page page = new(member.Urls[0]);
        await page.UndoAsync("write", Creation(member, "a", "b", "c", "d", "e", "f"));
        Assert.Equal([2, 2, 3, 3, 4, 4], (await store.Kv.RangeAsync(KeyRange.All)).Items.Select(item => item.ModRevision));
    }

    [Fact]
    public async Task Thousands_of_changes_are_one_revision_and_each_skipped_key_is_named()
    {
        await using TenetMember member = await TenetMember.StartAsync(Options());
        await using TenetClient store = member.CreateClient();
        using Page page = new(member.Urls[0]);
        await store.PutAllAsync(1200, static i => $"{2 * i:0000}");
        long revision = await store.RevisionAsync();
        string answer = await page.UndoAsync("write", Creation(member, [.. Enumerable.Range(0, 4000).Select(static i => $"{i:0000}")]));
        JsonElement end = JsonElement.Parse(answer.TrimEnd().Split('\n')[^1]).GetProperty("result").GetProperty("end");
        Assert.Equal((1600, 2400), (end.GetProperty("settled").GetArrayLength(), end.GetProperty("skipped")[0].GetProperty("keys").GetArrayLength()));
        Assert.Equal(revision + 1, await store.RevisionAsync());
    }

    [Fact]
    public async Task The_outlook_says_when_there_is_no_space_to_undo_a_deletion()
    {
        TenetOptions options = Options();
        await using TenetMember member = await TenetMember.StartAsync(options with { Member = options.Member with { QuotaBackendBytes = 4_000_000, BackendBatchLimit = 1 } });
        await using TenetClient store = member.CreateClient();
        using Page page = new(member.Urls[0]);
        for (int i = 0; i < 24; i++)
            await store.Kv.PutAsync($"a{i}", new byte[100_000]);
        await Eventually.TrueAsync("the warning comes", async _ => (await OutlookAsync("a"u8.ToArray())).Contains("impossible to undo", StringComparison.Ordinal));
        Assert.Contains("\"noWayBack\":null", await OutlookAsync("a7"u8.ToArray()));

        Task<string> OutlookAsync(byte[] prefix) => page.UndoAsync("outlook", JsonSerializer.Serialize(new { deleted = new[] { new { prefix } } }));
    }

    [Fact]
    public void Without_the_rules_of_a_zone_a_time_counts_only_while_the_offset_is_certain()
    {
        DateTimeOffset now = new(2026, 2, 28, 23, 30, 0, TimeSpan.Zero);
        BrowserZone zone = new("Not/Installed", Minutes: 60, SteadyHours: 48);
        Assert.Equal(now.AddMinutes(-25), zone.Parse("0:05", now).Time);
        Assert.Equal(now.AddDays(-20), zone.Parse("20d", now).Time);
        Assert.Equal(now.AddDays(-20), zone.Parse("2026-02-08 23:30 UTC", now).Time);
        Assert.Contains("add an offset", Assert.Throws<FormatException>(() => zone.Parse("2026-02-08 23:30", now)).Message);
    }

    private static TenetOptions Options()
    {
        TenetOptions options = TenetOptions.InMemory();
        return options with { Member = options.Member with { BcryptCost = 4 }, Console = ConsoleMode.Write, ListenClientUrls = [Server.EtcdUrl.Parse("http://127.0.0.1:0")] };
    }

    /// <summary>Each second key is tied to the one before.</summary>
    private static string Creation(TenetMember member, params string[] keys) => JsonSerializer.Serialize(
        new { cluster = member.Member.Status.ClusterId, changes = keys.Select((key, i) => new { key = Encoding.UTF8.GetBytes(key), after = new { }, isTied = i % 2 == 1 }) });

    private static async Task<TenetClient> AddUsersAsync(TenetMember member)
    {
        await using TenetClient nobody = member.CreateClient();
        foreach (string user in new[] { "root", "alice" })
        {
            await nobody.Auth.AddUserAsync(user, "secret");
            await nobody.Auth.AddRoleAsync(user);
            await nobody.Auth.GrantRoleAsync(user, user);
        }

        await nobody.Auth.GrantPermissionAsync("alice", Permission.Types.Type.Readwrite, KeyRange.Prefix("/app/"));
        await nobody.Auth.EnableAsync();
        return member.CreateClient(options => (options.User, options.Password) = ("root", "secret"));
    }

    private sealed class Page : HttpClient
    {
        public Page(string url, HttpMessageHandler? handler = null)
            : base(handler ?? new SocketsHttpHandler())
        {
            BaseAddress = new(url + "/");
            DefaultRequestHeaders.Add(ConsoleSite.Header, "1");
        }

        public async Task SignInAsync()
        {
            using JsonDocument answer = JsonDocument.Parse(await SendAsync("v3/auth/authenticate", """{"name":"alice","password":"secret"}"""));
            DefaultRequestHeaders.TryAddWithoutValidation("Authorization", answer.RootElement.GetProperty("token").GetString());
        }

        public Task<string> UndoAsync(string route, string body) => SendAsync($"console/undo/{route}", body);

        public async Task<string> SendAsync(string path, string body)
        {
            using StringContent content = new(body);
            using HttpResponseMessage response = await PostAsync(new Uri(path, UriKind.Relative), content);
            return await response.Content.ReadAsStringAsync();
        }
    }
}
