using System.Buffers;
using System.IO.Pipelines;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Tenet.Foundation.Metrics;
using Tenet.Protocol.Accounting;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Rpc.Calls;
using Tenet.Rpc.Gateway;
using Tenet.Rpc.Tests.Support;

namespace Tenet.Rpc.Tests.Gateway;

public sealed class AbortedAnswerTests
{
    /// <summary>The server gives the stream of an ended request to the next one, which must not get the rest of this answer.</summary>
    [Fact]
    public async Task An_aborted_request_ends_only_after_its_last_write()
    {
        RecordingLog log = new();
        RpcMetrics metrics = new(new MetricRegistry(), false);
        UsageLedger usage = new(64 << 20, TimeSpan.FromSeconds(1), log);
        SnapshotResponse large = new() { Blob = ByteString.CopyFrom(new byte[1000]) };
        Task? writing = null;
        CallHandlers handlers = new([TestServer.Snapshot((_, responses, call) => writing = responses.WriteAsync(large, call.Cancellation).AsTask())], metrics);
        JsonGateway gateway = new(new CallServices(handlers, new CallLimits(1 << 20, 1 << 20), metrics, usage, log, CancellationToken.None));

        using CancellationTokenSource aborted = new();
        Pipe unread = new(new PipeOptions(pauseWriterThreshold: 10, resumeWriterThreshold: 5));
        DefaultHttpContext http = new() { RequestAborted = aborted.Token, Request = { Method = "POST", Body = new MemoryStream("{}"u8.ToArray()) } };
        http.Features.Set<IRequestBodyPipeFeature>(new RequestBodyPipeFeature(http));
        http.Features.Set<IHttpResponseBodyFeature>(new StreamResponseBodyFeature(unread.Writer.AsStream()));
        http.Features.Set(usage.Connect(remote: null, commonName: null, isTls: false, static () => { }));
        // Awaits that begin on the test's context would continue there later. Begun and cancelled off it, all that follows from the cancellation runs at once.
        Task answering = await Task.Run<Task>(() => gateway.AnswerAsync(http.Features, "/v3/maintenance/snapshot"));
        ReadOnlySequence<byte> written = (await unread.Reader.ReadAsync().AsTask().WaitAsync(TestServer.MaxWait)).Buffer;

        await Task.Run(aborted.Cancel);
        Assert.True(writing is { IsCanceled: true }, "the cancellation has not reached the handler");
        Assert.False(answering.IsCompleted);

        unread.Reader.AdvanceTo(written.End);
        await answering.WaitAsync(TestServer.MaxWait);
    }
}
