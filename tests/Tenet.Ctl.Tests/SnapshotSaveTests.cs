using System.Diagnostics;
using System.Security.Cryptography;
using Google.Protobuf;
using Tenet.Client;
using Tenet.Client.Calls.Methods;
using Tenet.Foundation.Metrics;
using Tenet.Hosting;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Rpc;
using Tenet.Server;

namespace Tenet.Ctl.Tests;

public sealed class SnapshotSaveTests
{
    [LinuxFact]
    public async Task A_name_that_cannot_get_a_file_is_refused_and_a_pipe_is_not_replaced()
    {
        using TemporaryDirectory directory = new();
        using (Process made = Process.Start("mkfifo", [directory["pipe"]]))
            await made.WaitForExitAsync();
        await using TenetMember member = await TenetMember.StartAsync(TenetOptions.InMemory() with { ListenClientUrls = [EtcdUrl.Parse("http://127.0.0.1:0")] });
        foreach ((string path, string problem) in new[] { (directory["pipe"], "is no regular file"), ("", "the name of the file is empty") })
        {
            (int code, _, string error) = await Tool.RunAsync($"--endpoints={member.Urls[0]}", "--dial-timeout=30s", "snapshot", "save", path);
            Assert.Contains(problem, error, StringComparison.Ordinal);
            Assert.Equal(5, code);
        }

        Assert.Equal(0, Assert.Single(new DirectoryInfo(directory.Path).GetFiles()).Length);
    }

    [Theory]
    [InlineData("nothing", null)]
    [InlineData("on the way", "expected sha256")]
    [InlineData("the end", "sha256 checksum not found")]
    [InlineData("at the sender", "expected a page with the checksum")]
    public async Task A_damaged_snapshot_replaces_no_file(string damage, string? problem)
    {
        byte[] sent = await SoundSnapshotAsync();
        if (damage is "on the way" or "at the sender")
            sent[sent.AsSpan().LastIndexOf("balance=1000"u8)] ^= 1;
        if (damage is "at the sender" or "the end")
            sent = sent[..^SHA256.HashSizeInBytes];
        if (damage is "at the sender")
            sent = [.. sent, .. SHA256.HashData(sent)];
        await using GrpcServer sender = await SenderAsync(sent);
        using TemporaryDirectory directory = new();
        await File.WriteAllTextAsync(directory["saved.db"], "older");

        (int code, _, string error) = await Tool.RunAsync($"--endpoints={sender.Urls[0]}", "--dial-timeout=30s", "snapshot", "save", directory["saved.db"]);

        Assert.Contains(problem ?? "saved", error, StringComparison.Ordinal);
        Assert.Equal(problem is null ? 0 : 5, code);
        Assert.Equal(problem is null ? sent : "older"u8.ToArray(), await File.ReadAllBytesAsync(Assert.Single(Directory.GetFiles(directory.Path))));

        // The client knows no pages.
        await using TenetClient client = new(sender.Urls[0]);
        Exception? failure = await Record.ExceptionAsync(() => client.Maintenance.SnapshotAsync(Stream.Null));
        Assert.Equal(damage is "on the way" or "the end" ? typeof(InvalidDataException) : null, failure?.GetType());
    }

    private static async Task<byte[]> SoundSnapshotAsync()
    {
        await using TenetMember member = await TenetMember.StartAsync(TenetOptions.InMemory() with { ListenClientUrls = [EtcdUrl.Parse("http://127.0.0.1:0")] });
        await using TenetClient client = new($"{member.Urls[0]}");
        await client.Kv.PutAsync("key", "balance=1000");
        using MemoryStream file = new();
        await client.Maintenance.SnapshotAsync(file);
        return file.ToArray();
    }

    /// <summary>Its pieces are shorter than the checksum.</summary>
    private static Task<GrpcServer> SenderAsync(byte[] snapshot)
    {
        var call = MaintenanceMethods.Snapshot;
        Method method = new ServerStreamMethod<SnapshotRequest, SnapshotResponse>(call.Path, call.RequestCodec, call.ResponseCodec, async (_, responses, context) =>
        {
            foreach (byte[] piece in snapshot.Chunk(25))
                await responses.WriteAsync(new SnapshotResponse { Blob = ByteString.CopyFrom(piece) }, context.Cancellation);
        });
        return GrpcServer.StartAsync(new() { Listeners = [new("http://127.0.0.1:0")], Methods = [method], Metrics = new MetricRegistry() });
    }
}
