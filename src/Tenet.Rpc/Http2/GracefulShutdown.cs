namespace Tenet.Rpc.Http2;

/// <summary>
/// Ends a connection with GOAWAY (RFC 9113, 6.8). The first GOAWAY names no stream, because requests may be on their way. The answer to the ping
/// behind it shows that no more will come. The last GOAWAY follows when the open requests have ended, and nothing is sent after it.
/// </summary>
internal sealed class GracefulShutdown(Http2Connection connection)
{
    private bool _isLeaving;
    private bool _isHeard;

    /// <summary>True if the last GOAWAY is in the output. Read it under the lock.</summary>
    public bool IsOver { get; private set; }

    /// <summary>Tells the caller to open no more requests here.</summary>
    public void Begin()
    {
        lock (connection.Sync)
        {
            if (_isLeaving)
                return;
            _isLeaving = true;
            connection.Output.PutGoAway(int.MaxValue, Http2Error.None, "");
            connection.Output.PutPing();
            connection.Writer.Schedule();
        }
    }

    public void PingAnswered()
    {
        lock (connection.Sync)
        {
            _isHeard |= _isLeaving;
            FinishIfIdle();
        }
    }

    /// <summary>Sends the last GOAWAY if no request is open. Holds the lock.</summary>
    public void FinishIfIdle()
    {
        if (_isHeard && connection.Streams.Count == 0 && !IsOver)
            Finish(Http2Error.None, "");
    }

    /// <summary>Sends the last GOAWAY at once, for a connection error.</summary>
    public void Dismiss(Http2Exception broken)
    {
        lock (connection.Sync)
            Finish(broken.Error, broken.Message);
    }

    private void Finish(Http2Error error, string reason)
    {
        connection.Output.PutGoAway(connection.Streams.LastId, error, reason);
        IsOver = true;
        connection.Writer.Schedule();
    }
}
