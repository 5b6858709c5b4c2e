using System.IO.Pipelines;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Tenet.Rpc.Http;

/// <summary>
/// Many HTTP/1 clients read the answer only after they have sent their whole request. If the connection closed before, they would report a broken
/// connection instead of the refusal. HTTP/2 resets the stream instead.
/// </summary>
internal static class RefusedBody
{
    private static readonly TimeSpan TimeMax = TimeSpan.FromSeconds(30);

    /// <summary>Sends the refusal of a request, and then drops the rest of its body. A body without a length may never end, and is left to Kestrel.</summary>
    public static async Task DiscardAsync(IFeatureCollection features)
    {
        if (features.GetRequiredFeature<IHttpResponseFeature>().StatusCode < StatusCodes.Status400BadRequest)
            return;
        if (features.GetRequiredFeature<IHttpRequestFeature>().Headers.ContentLength is null or 0)
            return;
        PipeReader body = features.GetRequiredFeature<IRequestBodyPipeFeature>().Reader;
        using CancellationTokenSource limit = new(TimeMax);
        await using CancellationTokenRegistration ending = limit.Token.Register(body.CancelPendingRead);
        try
        {
            await features.GetRequiredFeature<IHttpResponseBodyFeature>().CompleteAsync();
            ReadResult read;
            do
            {
                read = await body.ReadAsync();
                body.AdvanceTo(read.Buffer.End);
            }
            while (!read.IsCompleted && !limit.IsCancellationRequested);
        }
        catch (Exception ended) when (ended is IOException or OperationCanceledException or InvalidOperationException)
        {
            // The caller has gone, or a cancelled read has left the body unusable.
        }
    }
}
