using System.Buffers;
using System.Text;
using Google.Protobuf;
using Tenet.Client.Calls.Methods;
using Tenet.CommandLine;
using Tenet.Ctl.Keys;
using Tenet.Ctl.Output;
using Tenet.Ctl.Tests.Undoing;
using Tenet.Foundation.Metrics;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Mvccpb;
using Tenet.Rpc;

namespace Tenet.Ctl.Tests;

/// <summary><c>get</c> with answers that it decodes in pieces.</summary>
public sealed class LargeGetTests
{
    private static readonly EtcdError Fatal = new(StatusCode.DataLoss, "etcdserver: the rest is lost");

    [Theory]
    [InlineData("simple", false)]
    [InlineData("simple", true)]
    [InlineData("json", false)]
    [InlineData("fields", true)]
    [InlineData("protobuf", false)]
    public async Task The_output_is_that_of_the_whole_response(string format, bool hex)
    {
        foreach (RangeResponse response in (RangeResponse[])[new(), Response(1), Response(100)])
        {
            await using GrpcServer server = await ServeAsync(() => new(response));
            Assert.Equal(new ToolRun(0, Whole(response, format, hex), ""), await GetAsync(server, "-w", format, $"--hex={hex}"));
        }
    }

    [Fact]
    public async Task A_streamed_range_is_printed_like_any_other()
    {
        await using Stage stage = await Stage.StartAsync();
        await stage.FillAsync(40, new string('v', 5_000));
        ToolRun unary = (await stage.RunAsync("get /a/ --prefix --limit 39 -w json")).Says(0, "\"more\":true,\"count\":40}");
        Assert.Equal(unary, await stage.RunAsync("get /a/ --prefix --limit 39 -w json --stream"));
    }

    [Theory]
    [InlineData(200, 1)]
    [InlineData(200, 100)]
    public async Task A_repeated_call_prints_only_the_last_answer(int cutKeys, int keys)
    {
        int calls = 0;
        RangeResponse last = Response(keys);
        await using GrpcServer server = await ServeAsync(() => ++calls == 1 ? new(null, new Raw(Response(cutKeys).ToByteArray(), LimitErrors.RevisionLost)) : new(last));
        ToolRun run = await GetAsync(server, "-w", "protobuf");
        Assert.Equal((0, 2, Whole(last, "protobuf")), (run.ExitCode, calls, run.Out));
    }

    [Fact]
    [Trait("Run", "Long")]
    public Task A_repeated_call_forgets_the_keys_in_the_temporary_file() => A_repeated_call_prints_only_the_last_answer(6_000, 5_000);

    [Fact]
    public async Task An_answer_that_is_cut_off_prints_nothing()
    {
        await using GrpcServer server = await ServeAsync(static () => new(null, new Raw(Response(100).ToByteArray(), Fatal)));
        Assert.Empty((await GetAsync(server)).Says(1, "INTERNAL_ERROR; if the member has cut off its answer, its log says why").Out);
    }

    [Fact]
    public async Task A_malformed_answer_prints_nothing()
    {
        await using GrpcServer server = await ServeAsync(static () => new(null, new Raw(Response(100).ToByteArray()[..^100], null)));
        Assert.Empty((await GetAsync(server)).Says(1, "failed to unmarshal").Out);
    }

    [Fact]
    public async Task The_limit_counts_the_whole_answer()
    {
        await using GrpcServer server = await ServeAsync(static () => new(Response(100)));
        Assert.Empty((await GetAsync(server, "--max-recv-bytes=200000")).Says(1, "larger than max").Out);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Blocks_come_back_with_or_without_a_temporary_file(bool isWritable)
    {
        List<string> files = [];
        using BlockSpool spool = new(() =>
        {
            files.Add(isWritable ? Path.GetTempFileName() : throw new IOException("read-only file system"));
            return files[^1];
        });
        byte[][] blocks = [.. Enumerable.Range(0, 12).Select(static number => Enumerable.Repeat((byte)number, 1 << 20).ToArray())];
        Array.ForEach(blocks, spool.Add);

        Assert.True(blocks.Select(Wrap).SequenceEqual(spool.Read().Select(Wrap)));
        Assert.Equal(isWritable ? 8 : 12, spool.Read().Intersect(blocks).Count());
        Assert.DoesNotContain(files, File.Exists);

        static ByteString Wrap(byte[] block) => UnsafeByteOperations.UnsafeWrap(block);
    }

    /// <summary>One value is larger than a piece, and the response has a field of a later version.</summary>
    private static RangeResponse Response(int keys)
    {
        Random random = new(keys);
        byte[] noise = new byte[100_000];
        random.NextBytes(noise);
        RangeResponse response = new() { Header = new() { ClusterId = 10, MemberId = 11, Revision = keys }, More = keys > 1, Count = 2 * keys };
        for (int i = 0; i < keys; i++)
            response.Kvs.Add(new KeyValue { Key = Bytes.Of($"k{i}"), Value = ByteString.CopyFrom(noise, 0, i == 50 ? noise.Length : random.Next(4_000)), Lease = i });
        response.MergeFrom(ByteString.CopyFrom(15 << 3, 1));
        return response;
    }

    private static string Whole(RangeResponse response, string format, bool hex = false) => Tool.Print(KeyReports.Get(response), OutputFormats.Parse(format), hex);

    private static Task<GrpcServer> ServeAsync(Func<Answer<RangeResponse>> answer)
    {
        UnaryMethod<RangeRequest, RangeResponse> range =
            new(KvMethods.Range.Path, KvMethods.Range.RequestCodec, KvMethods.Range.ResponseCodec, static (_, _) => throw new NotSupportedException())
            {
                CursorHandler = (request, _) => new(request.Key == Bytes.Of("k") ? answer() : new(Response(0))),
            };
        return GrpcServer.StartAsync(new() { Listeners = [new("http://127.0.0.1:0")], Methods = [range], Metrics = new MetricRegistry() });
    }

    private static async Task<ToolRun> GetAsync(GrpcServer server, params string[] flags)
    {
        using MemoryStream output = new();
        using MemoryStream error = new();
        int code = await CommandTree.Create().RunAsync(
            [$"--endpoints={server.Urls[0]}", "--command-timeout=30s", "--dial-timeout=30s", "get", "k", "--prefix", .. flags], new CommandConsole(Stream.Null, output, error));
        return new ToolRun(code, Encoding.Latin1.GetString(output.ToArray()), Encoding.UTF8.GetString(error.ToArray()));
    }

    /// <summary>Sends bytes as a message. With an error, it announces one more and fails instead of sending it.</summary>
    private sealed class Raw(byte[] message, EtcdError? error) : AnswerCursor
    {
        private int _sent;

        public override long Length => message.Length + (error is null ? 0 : 1);

        public override int OvershootMax => 0;

        public override ValueTask<bool> WriteNextAsync(IBufferWriter<byte> output, int bytes, CancellationToken cancellation)
        {
            if (_sent == message.Length)
                throw error!.ToException();
            int length = Math.Min(bytes, message.Length - _sent);
            output.Write(message.AsSpan(_sent, length));
            _sent += length;
            return new(_sent < Length);
        }

        public override void Dispose()
        {
        }
    }
}
