namespace Tenet.Protocol.Calls;

/// <summary>An <see cref="IResponseWriter{T}"/> that also takes a response as a cursor.</summary>
internal interface ICursorWriter
{
    /// <summary>Sends the message as fast as the caller reads, and disposes the cursor. After a failure the call must end.</summary>
    ValueTask WriteAsync(AnswerCursor cursor, CancellationToken cancellation);
}
