using System.Net;

namespace Tenet.Client.Calls;

/// <summary>The body of a request that stays open until the call completes it.</summary>
internal sealed class StreamedContent : HttpContent
{
    private readonly TaskCompletionSource<Stream> _opened = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _completed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>The stream to write to. Completes when there is a connection.</summary>
    public Task<Stream> Opened => _opened.Task;

    /// <summary>Ends the body.</summary>
    public void Complete() => _completed.TrySetResult();

    /// <summary>Fails <see cref="Opened"/>.</summary>
    public void Fail(Exception failure)
    {
        _ = _opened.TrySetException(failure) && _opened.Task.Exception is not null;
        _completed.TrySetResult();
    }

    protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) => SerializeToStreamAsync(stream, context, CancellationToken.None);

    protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancellationToken)
    {
        // Nothing here is cancelled by the token: the transport would report the cancellation instead of its cause, the end of the connection.
        // Flushing lets the server see the call before the first message.
        await stream.FlushAsync(CancellationToken.None).ConfigureAwait(false);
        if (!_opened.TrySetResult(stream))
            throw new IOException("the connection closed while the call was opened");
        // The call always completes it.
        await _completed.Task.ConfigureAwait(false);
    }

    protected override bool TryComputeLength(out long length)
    {
        length = 0;
        return false;
    }
}
