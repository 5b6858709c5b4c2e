using System.Buffers;
using System.Threading.Tasks.Sources;

namespace Tenet.Client.Calls.Http2;

/// <summary>One call of a <see cref="UnaryConnection"/>, from its request to the end of its response.</summary>
internal sealed class UnaryExchange(UnaryConnection connection, int stream, int bytesMax, BlockingBody? reader) : IValueTaskSource
{
    // Continuations run on the pool: the thread that reads the connection must not wait for callers.
    private ManualResetValueTaskSourceCore<bool> _end = new() { RunContinuationsAsynchronously = true };

    public int Stream => stream;

    /// <summary>The maximum size of the response's message.</summary>
    public int BytesMax => bytesMax;

    /// <summary>
    /// The body received so far, in an array from the shared pool or an empty one. Only a successful exchange may return it to the pool: after a
    /// cancellation, the reader thread may still write to it.
    /// </summary>
    public byte[] Body { get; private set; } = [];

    public int BodyBytes { get; private set; }

    /// <summary>Headers and trailers; null if they report success.</summary>
    public HttpResponseMessage? Response { get; set; }

    /// <summary>True once the headers of the response have come.</summary>
    public bool HasHead { get; set; }

    /// <summary>True while the request has not ended.</summary>
    public bool IsSending { get; set; }

    /// <summary>Completes when the whole response has arrived, or fails with the error that ended the call.</summary>
    public ValueTask EndAsync() => new(this, _end.Version);

    /// <summary>Cancels the call.</summary>
    public void Cancel() => connection.Cancel(this, new OperationCanceledException());

    public void Append(ReadOnlySpan<byte> data)
    {
        if (reader is not null)
        {
            BodyBytes += data.Length;
            reader.Add(data);
            return;
        }

        if (BodyBytes + data.Length > Body.Length)
        {
            byte[] larger = ArrayPool<byte>.Shared.Rent(Math.Max(BodyBytes + data.Length, (int)Math.Min(2L * Body.Length, Array.MaxLength)));
            Body.AsSpan(0, BodyBytes).CopyTo(larger);
            if (Body.Length > 0)
                ArrayPool<byte>.Shared.Return(Body);
            Body = larger;
        }

        data.CopyTo(Body.AsSpan(BodyBytes));
        BodyBytes += data.Length;
    }

    /// <summary>Succeeds, and lets the caller continue on this thread.</summary>
    public void SucceedHere()
    {
        _end.RunContinuationsAsynchronously = false;
        _end.SetResult(true);
    }

    public void Succeed()
    {
        reader?.End(failure: null);
        _end.SetResult(true);
    }

    public void Fail(Exception failure)
    {
        reader?.End(failure);
        _end.SetException(failure);
    }

    void IValueTaskSource.GetResult(short token) => _end.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource.GetStatus(short token) => _end.GetStatus(token);

    void IValueTaskSource.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _end.OnCompleted(continuation, state, token, flags);
}
