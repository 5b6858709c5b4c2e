using System.Buffers;
using System.Diagnostics;
using System.Net;
using System.Net.Http.Headers;

namespace Tenet.Archive;

/// <summary>Tells the running <see cref="Attempt"/> whenever bytes of its request or of its answer have moved.</summary>
internal sealed class ProgressHandler(HttpMessageHandler inner, StoreLimits limits) : DelegatingHandler(inner)
{
    private const int ChunkBytes = 32 << 10;

    /// <summary>A page of a listing has 1,000 names of at most 1 kB each, and about as much beside each name.</summary>
    private const int AnswerBytesMax = 8 << 20;

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        if (Attempt.Current is not { } attempt)
            return await base.SendAsync(request, cancellationToken).ConfigureAwait(false);

        // The AWS SDK's calls for roles take no token, so the one that it passes may never be cancelled.
        cancellationToken = attempt.Token;
        attempt.Moved();
        if (request.Content is { } content)
            request.Content = WithHeaders(new Upload(content, attempt, limits), content.Headers);
        HttpResponseMessage response = await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
        if (attempt.Streams && response.IsSuccessStatusCode)
            return response;

        // The AWS SDK parses answers with blocking reads, which would hold a thread of the pool and show no progress.
        using HttpContent arriving = response.Content;
        MemoryStream whole = new();
        attempt.Moved();
        await CopyAsync(arriving, whole, AnswerBytesMax, attempt, cancellationToken).ConfigureAwait(false);
        response.Content = WithHeaders(new ByteArrayContent(whole.GetBuffer(), 0, (int)whole.Length), arriving.Headers);
        return response;
    }

    private static HttpContent WithHeaders(HttpContent content, HttpContentHeaders headers)
    {
        foreach ((string name, HeaderStringValues values) in headers.NonValidated)
            content.Headers.TryAddWithoutValidation(name, values);
        return content;
    }

    private static async Task<long> CopyAsync(HttpContent content, Stream target, long bytesMax, Attempt attempt, CancellationToken cancellation)
    {
        Stream source = await content.ReadAsStreamAsync(cancellation).ConfigureAwait(false);
        byte[] chunk = ArrayPool<byte>.Shared.Rent(ChunkBytes);
        long bytes = 0;
        while (await source.ReadAsync(chunk, cancellation).ConfigureAwait(false) is > 0 and int count)
        {
            if ((bytes += count) > bytesMax)
                throw new InvalidDataException($"the answer has more than {bytesMax >> 20} MB, which no answer of a store has");
            await target.WriteAsync(chunk.AsMemory(0, count), cancellation).ConfigureAwait(false);
            attempt.Moved();
        }

        ArrayPool<byte>.Shared.Return(chunk);
        return bytes;
    }

    private sealed class Upload(HttpContent content, Attempt attempt, StoreLimits limits) : HttpContent
    {
        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) => SerializeToStreamAsync(stream, context, CancellationToken.None);

        protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancellationToken)
        {
            long start = Stopwatch.GetTimestamp();
            long bytes = await CopyAsync(content, stream, long.MaxValue, attempt, cancellationToken).ConfigureAwait(false);
            attempt.Moved(limits.Draining(bytes, Stopwatch.GetElapsedTime(start)));
        }

        protected override bool TryComputeLength(out long length)
        {
            length = content.Headers.ContentLength ?? 0;
            return content.Headers.ContentLength is not null;
        }

        protected override void Dispose(bool disposing)
        {
            if (disposing)
                content.Dispose();
            base.Dispose(disposing);
        }
    }
}
