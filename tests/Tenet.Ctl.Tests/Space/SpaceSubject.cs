using System.Diagnostics;
using System.Text.Json;
using Google.Protobuf;
using Tenet.Client;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.CommandLine;
using Tenet.Hosting;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Server;
using Tenet.State.Apply;

namespace Tenet.Ctl.Tests.Space;

/// <summary>A member of Tenet or etcd with a small quota, and an operator who asks it.</summary>
internal sealed class SpaceSubject : IAsyncDisposable
{
    private const int QuotaBytes = 4_000_000;

    private readonly TemporaryDirectory _directory;
    private readonly Func<ValueTask> _stop;
    private readonly TenetClient _client;

    private SpaceSubject(TemporaryDirectory directory, string url, Func<ValueTask> stop)
    {
        (_directory, Url, _stop) = (directory, url, stop);
        _client = new(new TenetClientOptions { Endpoints = [url], CallTimeout = Eventually.Limit });
    }

    public string Url { get; }

    public ICallInvoker Calls => _client.Invoker;

    public static async Task<SpaceSubject> TenetAsync(QuotaMode mode = QuotaMode.File, bool upkeep = false)
    {
        TemporaryDirectory directory = new();
        TenetMember member = await TenetMember.StartAsync(new TenetOptions
        {
            Member = new MemberOptions
            {
                Name = "one",
                DataDirectory = directory["data"],
                InitialCluster = [new("one", ["http://localhost:2380"])],
                QuotaBackendBytes = QuotaBytes,
                QuotaMode = mode,
                Upkeep = upkeep,
                BackendBatchLimit = 8,
                UnsafeNoFsync = true,
                BcryptCost = 4,
            },
            ListenClientUrls = [EtcdUrl.Parse("http://127.0.0.1:0")],
            ListenPeerUrls = [EtcdUrl.Parse("http://127.0.0.1:0")],
        });
        return new(directory, member.Urls[0], member.DisposeAsync);
    }

    public static SpaceSubject Etcd(long quotaBytes = QuotaBytes)
    {
        TemporaryDirectory directory = new();
        RealEtcd etcd = new(directory["data"], $"--quota-backend-bytes={quotaBytes}", "--backend-batch-limit=8", "--unsafe-no-fsync", "--bcrypt-cost=4");
        return new(directory, etcd.ClientUrl, () =>
        {
            etcd.Dispose();
            return default;
        });
    }

    public Task<PutResponse> PutAsync(string key, int bytes) => PutAsync(key, new byte[bytes]);

    public Task<PutResponse> PutAsync(string key, byte[] value) =>
        _client.Invoker.UnaryAsync(KvMethods.Put, new() { Key = Ctl.Keys.Bytes.Of(key), Value = ByteString.CopyFrom(value) }, CallOptions.None, default);

    /// <summary>Puts keys until the alarm refuses one.</summary>
    public Task FloodAsync(Func<int, string> keyOf) => Assert.ThrowsAsync<NoSpaceException>(async () =>
    {
        for (int i = 0; i < 10_000; i++)
            await PutAsync(keyOf(i), 20_000);
    });

    public Task<(int ExitCode, string Out, string Error)> TryAsync(params string[] words) => Tool.RunAsync([$"--endpoints={Url}", "--dial-timeout=30s", .. words]);

    public async Task<string> RunAsync(params string[] words)
    {
        (int code, string output, string error) = await TryAsync(words);
        Assert.True(code == 0, error);
        return output;
    }

    public async Task<JsonElement> UsageAsync(params string[] words) => JsonElement.Parse(await RunAsync(["usage", "-w", "json", .. words]));

    /// <summary>Runs printed commands. A real shell splits them into words.</summary>
    public static async Task FollowAsync(IEnumerable<string> commands)
    {
        foreach (string command in commands)
        {
            using Process shell = Process.Start(new ProcessStartInfo("bash", ["-c", $"tenetctl() {{ printf '%s\\0' \"$@\"; }}; {command}"]) { RedirectStandardOutput = true })!;
            using MemoryStream words = new();
            await shell.StandardOutput.BaseStream.CopyToAsync(words);
            (int code, _, string error) = await Tool.RunAsync(["--dial-timeout=30s", .. RawText.Decode(words.ToArray()).Split('\0')[..^1]]);
            Assert.True(code == 0, $"{command}: {error}");
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _client.DisposeAsync();
        await _stop();
        _directory.Dispose();
    }
}
