using Amazon.Runtime;
using Tenet.Archive;
using Tenet.TestSupport.Stores;
using static Tenet.Utl.Tests.Stores.StoreCalling;

namespace Tenet.Utl.Tests.S3;

public sealed class S3FailureTests : BucketTests
{
    public static TheoryData<string> Calls => ["list", "read", "write", "delete"];

    [Theory]
    [MemberData(nameof(Calls))]
    public async Task A_store_that_never_answers_is_given_up(string call)
    {
        Server.Before = static (request, _) => request.Hang();
        S3Store store = Store(Patient with { Silence = TimeSpan.FromMilliseconds(100) });
        Assert.Contains($"cannot {call} s3://bucket/a (3 attempts): nothing was sent or received", await FailureAsync(() => Make(call, store, default)));
    }

    [Fact]
    public async Task A_list_that_stops_half_way_is_asked_for_again()
    {
        Server.Objects["a"] = [];
        Server.Before = static (request, number) => (request.Cut, request.HangsAtCut) = (number == 1 ? 30 : null, true);
        await RunAsync(() => Assert.Equal(["a"], Store(Hasty).List("", default)));
    }

    [Fact]
    public async Task A_list_that_arrives_slowly_is_waited_for()
    {
        Server.Before = static (request, _) =>
        {
            const string Answer = "<ListBucketResult><IsTruncated>false</IsTruncated></ListBucketResult>";
            request.Send($"HTTP/1.1 200 -\r\nContent-Length: {Answer.Length}\r\n\r\n");
            foreach (char letter in Answer)
            {
                request.Pause(Hasty.Silence / 30);
                request.Send($"{letter}");
            }

            request.Hang();
        };
        await RunAsync(() => Assert.Empty(Store(Hasty).List("", default)));
    }

    [Fact]
    public async Task A_list_without_an_end_is_refused()
    {
        Server.Before = static (request, _) => request.Answer(200, "<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>");
        Assert.Contains("ListObjectsV2", await FailureAsync(() => Store().List("", default)));
    }

    [Theory]
    [InlineData("list", 1)]
    [InlineData("read", 1)]
    [InlineData("write", 1)]
    [InlineData("write parts", 2)]
    [InlineData("delete", 1)]
    [InlineData("read content", 1)]
    [InlineData("pause", 1)]
    [InlineData("credentials", 1)]
    public async Task Cancelling_ends_a_call_at_once(string call, int hanging)
    {
        Server.Objects["a"] = Bytes(100);
        Server.Before = (request, number) =>
        {
            if (call == "pause")
                request.Refuse(503, "SlowDown");
            else if (call == "read content")
                (request.Cut, request.HangsAtCut) = (50, true);
            else if (number >= hanging)
                request.Hang();
        };
        AWSCredentials? role = call == "credentials" ? new AssumeRoleAWSCredentials(new BasicAWSCredentials("KEY", "secret"), "arn:role", "test") : null;
        S3Store store = Store(Patient with { Silence = TimeSpan.FromHours(1), FirstPause = TimeSpan.FromHours(1) }, role);
        using CancellationTokenSource stop = new();
        Task running = RunAsync(() => Make(call, store, stop.Token));
        await Eventually.TrueAsync("the request has arrived", () => Server.Requests.Count >= hanging);

        // Either moment must do; a little later the call has come to its longest wait.
        stop.CancelAfter(100);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running.WaitAsync(TimeSpan.FromSeconds(4)));
    }

    [Fact]
    public async Task A_refused_connection_says_so()
    {
        S3Store store = Store(endpoint: new Uri($"http://127.0.0.1:{Ports.Next()}"));
        Assert.Contains("(5 attempts): no connection", await FailureAsync(() => store.List("", default)));
    }

    [Theory]
    [InlineData(503, "SlowDown")]
    [InlineData(500, "InternalError")]
    public void A_busy_store_is_asked_again_also_after_a_long_spell(int status, string code)
    {
        S3Store store = Store(Patient with { FirstPause = TimeSpan.Zero });
        Server.Before = (request, _) => request.Refuse(status, code);
        for (int i = 0; i < 60; i++)
            Assert.Contains($"(6 attempts): the server answers {status} {code}", Assert.Throws<IOException>(() => store.List("", default)).Message);
        Assert.Equal(360, Server.Requests.Count);

        Server.Before = (request, number) =>
        {
            if (number <= 365)
                request.Refuse(status, code);
        };
        Assert.Empty(store.List("", default));
    }

    [Fact]
    public void Pauses_double_and_a_refused_connection_takes_less_than_four_seconds()
    {
        StoreLimits limits = new();
        for (int failures = 1; failures <= 5; failures++)
            Assert.InRange(limits.PauseAfter(failures, FailureKind.Busy)!.Value.TotalMilliseconds, 125 << failures, 250 << failures);
        Assert.InRange(Enumerable.Range(1, 100).Sum(failures => limits.PauseAfter(failures, FailureKind.Broken)?.TotalSeconds ?? 0), 1, 4);
    }

    [Fact]
    public async Task A_certificate_that_is_not_trusted_is_named_as_the_cause()
    {
        using TemporaryDirectory directory = new();
        using TestAuthority authority = new(directory.Path);
        using FakeS3 secure = new(authority.Issue("server", "server", "127.0.0.1"));
        string message = await FailureAsync(() => Store(endpoint: secure.Url).List("", default));
        Assert.Contains("TLS failed: tls: failed to verify certificate: x509: certificate signed by unknown authority", message);
        Assert.Contains("AWS_CA_BUNDLE", message);
        Assert.Equal(1, secure.Connections);
    }

    [Theory]
    [InlineData("<Error><Code>InvalidToken</Code><Message>bad: {0}</Message></Error>", "400 InvalidToken: bad: ***")]
    [InlineData("<html><p>bad: {0}</html>", "400 BadRequest, without an error of S3")]
    public async Task A_refusal_that_quotes_the_request_gives_no_secret_away(string answer, string expected)
    {
        Server.Before = (request, _) => request.Answer(400, answer.Replace("{0}", request.Headers["x-amz-security-token"], StringComparison.Ordinal));
        string message = await FailureAsync(() => Store(credentials: new SessionAWSCredentials("KEY", "secret-of-the-key", "secret-session")).List("", default));
        Assert.Contains(expected, message);
        Assert.DoesNotContain("secret-", message);
    }

    private static void Make(string call, S3Store store, CancellationToken cancellation)
    {
        if (call.StartsWith("read", StringComparison.Ordinal))
            Rest(store.Read("a", cancellation));
        else if (call.StartsWith("write", StringComparison.Ordinal))
            store.Write("a", target => target.Write(Bytes(call == "write" ? 1 : 600_000)), cancellation);
        else if (call == "delete")
            store.Delete("a", cancellation);
        else
            store.List("a", cancellation);
    }
}
