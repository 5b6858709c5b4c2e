using System.Net;
using Google.Protobuf;
using Tenet.Interop.Tests.Wire;
using Tenet.Protocol.Etcdserverpb;
using Tenet.TestSupport.Http2;
using static Tenet.Interop.Tests.Limits.LimitedMember;

namespace Tenet.Interop.Tests.Limits;

/// <summary>Requests whose memory differs much from their length.</summary>
public sealed class RequestMemoryTests
{
    private const string TooMany = "the request has more operations or fields than fit";

    [Fact]
    public async Task A_request_with_too_many_fields_is_refused_before_it_is_decoded()
    {
        await using LimitedMember limited = await StartAsync(64);
        await limited.AssertSurvivesAsync(static async member =>
        {
            AssertRefused(await member.Client.TxnAsync(Nested(60, 40, 20, 5)), 8, TooMany);

            byte[] unknown = UnknownFields(400_000);
            Assert.Contains(TooMany, (await member.Client.Grpc.CallRawAsync(HeaderBlock.Put, GrpcClient.Frame(unknown))).GrpcMessage, StringComparison.Ordinal);
            byte[] inOptions = new AuthUserAddRequest { Name = "a", Options = Protocol.Authpb.UserAddOptions.Parser.ParseFrom(unknown) }.ToByteArray();
            Assert.Contains(TooMany, (await member.Client.Grpc.CallRawAsync("/etcdserverpb.Auth/UserAdd", GrpcClient.Frame(inOptions))).GrpcMessage, StringComparison.Ordinal);

            (HttpStatusCode status, string text) = await PostAsync(member, "/v3/kv/txn", $$"""{"success":[{{string.Join(',', Enumerable.Repeat("{}", 500_000))}}]}""");
            Assert.Contains(TooMany, text, StringComparison.Ordinal);
            Assert.Equal(HttpStatusCode.TooManyRequests, status);
        });
        await limited.AssertServesAsync();
    }

    [Fact]
    public async Task Many_oversized_JSON_puts_at_once_are_refused_and_an_escaped_one_is_served()
    {
        await using LimitedMember limited = await StartAsync(64);
        await limited.AssertSurvivesAsync(static async member =>
        {
            string oversized = $$"""{"key":"YQ==","value":"{{new string('A', 6_000_000)}}"}""";
            (HttpStatusCode, string Text)[] answers = await Task.WhenAll(Enumerable.Range(0, 12).Select(_ => PostAsync(member, "/v3/kv/put", oversized)));
            Assert.All(answers, static answer => Assert.Matches("larger than max|short of memory", answer.Text));
            Assert.Contains(answers, static answer => answer.Text.Contains("larger than max", StringComparison.Ordinal));

            string escaped = $$"""{"key":"YQ==","value":"{{string.Concat(Enumerable.Repeat(@"\u0041", 2_000_000))}}"}""";
            Assert.Equal(HttpStatusCode.OK, (await PostAsync(member, "/v3/kv/put", escaped)).Item1);
        });
        await limited.AssertServesAsync();
    }

    [Fact]
    public async Task Many_large_nested_transactions_at_once_are_served_or_told_to_retry()
    {
        await using LimitedMember limited = await StartAsync(64);
        await limited.AssertSurvivesAsync(static async member =>
        {
            // Each has 40 KB, and needs a hundred times as much. The large branch does not run, so an answer is sent whole or not at all.
            TxnRequest request = new() { Failure = { Nested(60, 40, 3).Success } };
            Assert.True((await member.Client.TxnAsync(request)).Value.Succeeded);
            GrpcReply<TxnResponse>[] replies = await Task.WhenAll(Enumerable.Range(0, 100).Select(_ => member.Client.TxnAsync(request)));
            Assert.All(replies, static reply => Assert.True(reply.Status is 0 or 14, reply.Text));
            Assert.Contains(replies, static reply => reply.Status == 0);
        });
        await limited.AssertServesAsync();
    }

    /// <summary>Each answer is longer than the stream's window. A nested transaction counts as a write, so one that is half sent is reset (docs/spec/api.md, 3.7).</summary>
    [Fact]
    public async Task Many_nested_transactions_with_long_answers_are_served_told_to_retry_or_cut_off()
    {
        await using LimitedMember limited = await StartAsync(64);
        await limited.AssertSurvivesAsync(static async member =>
        {
            TxnRequest request = Nested(60, 40, 3);
            Assert.Equal("status 0", await EndOfAsync(member, request));
            string[] ends = await Task.WhenAll(Enumerable.Range(0, 100).Select(_ => EndOfAsync(member, request)));
            Assert.All(ends, static end => Assert.Matches("^(status (0|14)|reset 2)$", end));
            Assert.Contains("status 0", ends);
            if (ends.Contains("reset 2"))
                await Eventually.TrueAsync("the member says why it has cut an answer off", () => member.Server.Log.Contains("memory is short; ended calls", StringComparison.Ordinal));
        });
        await limited.AssertServesAsync();
    }

    [Fact]
    public async Task A_JSON_request_is_served_although_the_largest_one_would_not_fit()
    {
        await using LimitedMember member = await StartAsync(128, "--max-request-bytes", $"{20 * Mebibyte}");
        (HttpStatusCode status, string text) = await PostAsync(member, "/v3/kv/put", $$"""{"key":"YQ==","value":"{{Convert.ToBase64String(new byte[3_000_000])}}"}""");
        Assert.True(status == HttpStatusCode.OK, text);
    }

    [Fact]
    public async Task Padding_does_not_multiply_the_memory_of_a_request()
    {
        const int Piece = 10_000;
        const byte Padding = 100;
        await using LimitedMember member = await StartAsync(64);
        using Http2Caller caller = member.OpenWithWindow(Http2Caller.DefaultWindow);
        byte[] request = GrpcClient.Frame(new PutRequest { Key = Key("padded"), Value = ByteString.CopyFrom(new byte[1_000_000]) });
        caller.Headers(1, HeaderBlock.Call(HeaderBlock.Put));
        long window = Http2Caller.DefaultWindow;
        for (int sent = 0; sent < request.Length && !caller[1].IsOver;)
        {
            if (window <= Padding + 1)
            {
                window += caller.Read() is { Type: FrameType.WindowUpdate, Stream: 1 } update ? update.Number(0) : 0;
                continue;
            }

            int count = (int)Math.Min(Math.Min(Piece, window - Padding - 1), request.Length - sent);
            byte[] frame = [Padding, .. request.AsSpan(sent, count), .. new byte[Padding]];
            (sent, window) = (sent + count, window - frame.Length);
            caller.Frame(FrameType.Data, (byte)(Frame.Padded | (sent < request.Length ? 0 : Frame.EndStream)), 1, frame);
        }

        Assert.Equal("answered", caller.ReadToEnd(1).ToString());
    }

    /// <summary>Transactions inside each other, with this many operations on each level. The innermost ones are empty.</summary>
    private static TxnRequest Nested(params int[] widths) =>
        widths is [] ? new() : new() { Success = { Enumerable.Repeat(new RequestOp { RequestTxn = Nested(widths[1..]) }, widths[0]) } };

    private static async Task<string> EndOfAsync(LimitedMember member, TxnRequest request)
    {
        try
        {
            return $"status {(await member.Client.TxnAsync(request)).Status}";
        }
        catch (HttpRequestException failure) when (failure.InnerException is HttpProtocolException reset)
        {
            return $"reset {reset.ErrorCode}";
        }
    }

    private static byte[] UnknownFields(int count)
    {
        using MemoryStream bytes = new();
        using (CodedOutputStream output = new(bytes, leaveOpen: true))
        {
            for (int field = 100; field < 100 + count; field++)
            {
                output.WriteTag(field, WireFormat.WireType.Varint);
                output.WriteBool(true);
            }
        }

        return bytes.ToArray();
    }

    private static async Task<(HttpStatusCode Status, string Text)> PostAsync(LimitedMember member, string path, string json)
    {
        using HttpClient http = new();
        using StringContent body = new(json);
        using HttpResponseMessage response = await http.PostAsync(new Uri(member.Uri, path), body);
        return (response.StatusCode, await response.Content.ReadAsStringAsync());
    }
}
