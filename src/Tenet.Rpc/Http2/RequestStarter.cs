using System.Diagnostics;

namespace Tenet.Rpc.Http2;

/// <summary>Opens streams, gives them their data, and hands their requests to the application. Belongs to the thread that reads the connection.</summary>
internal sealed class RequestStarter(Http2Connection connection, IHttp2Application application)
{
    /// <summary>The time for which requests may be answered on the reading thread. Further ones go to the thread pool.</summary>
    private static readonly long s_sliceTicks = Stopwatch.Frequency / 5000;

    /// <summary>
    /// Requests that the current read has opened. They start after all its frames, because their data may follow in the same read. Most are complete
    /// by then and need no buffer of their own.
    /// </summary>
    private readonly List<Http2Stream> _opened = [];

    private long _readAt;

    public IHttp2Application Application => application;

    public void ReadBegins(long now) => _readAt = now;

    /// <summary>True if the reading thread has used up its time slice, so that the next request should run on another thread.</summary>
    public bool IsLate(long now) => now > _readAt + s_sliceTicks;

    /// <summary>Handles a complete header block: the headers of a new request, or the trailers of an open one.</summary>
    /// <returns>False if the stream was refused, or its trailers were dropped.</returns>
    public bool TakeHeaders(in Frame frame, RequestHead head, bool isTooLong)
    {
        if (frame.Stream <= connection.Streams.LastId)
            return TakeTrailers(frame, head);

        Http2Error refusal;
        Http2Stream? stream = null;
        long? bodyBytes = null;
        bool isMalformed = head.IsMalformed || (application.IsPage(head) && !HttpRules.Allow(head, hasBody: !frame.Has(Frame.EndStream), out bodyBytes));
        lock (connection.Sync)
        {
            // The last GOAWAY tells the caller that this request is not processed (RFC 9113, 6.8).
            if (connection.Shutdown.IsOver)
                return true;
            connection.Streams.LastId = frame.Stream;
            refusal = RefusalOf(isMalformed, isTooLong);
            if (refusal == Http2Error.None)
            {
                stream = connection.Streams.Add(frame.Stream);
                stream.Open(frame.Stream, head, frame.Has(Frame.EndStream), bodyBytes, _readAt);
            }
        }

        if (stream is null)
            connection.Responses.Reset(frame.Stream, refusal);
        else if (frame.Has(Frame.EndStream))
            stream.Begin(application);
        else
            _opened.Add(stream);
        return stream is not null;
    }

    /// <summary>Gives data to its stream. Data of a stream that has ended is dropped: the caller may not know of the end yet (RFC 9113, 5.1).</summary>
    /// <param name="frame">The DATA frame, whose length with padding counts against the window (RFC 9113, 6.1).</param>
    /// <param name="data">Its data.</param>
    public void TakeData(in Frame frame, ArraySegment<byte> data)
    {
        Http2Stream? stream;
        DataOutcome outcome;
        lock (connection.Sync)
        {
            if (!connection.Streams.TryGet(frame.Stream, out stream))
                return;
            outcome = stream.TakeData(data, frame.Length, frame.Has(Frame.EndStream));
        }

        GoOn(stream, outcome);
    }

    /// <summary>Starts the newly opened requests whose data is still incomplete.</summary>
    public void BeginOpened()
    {
        foreach (Http2Stream stream in _opened)
        {
            if (!stream.HasBegun)
                stream.Begin(application);
        }

        _opened.Clear();
    }

    private Http2Error RefusalOf(bool isMalformed, bool isTooLong)
    {
        if (isTooLong)
            return Http2Error.FrameSize;
        // RFC 9113, 8.1.1.
        if (isMalformed)
            return Http2Error.Protocol;
        // RFC 9113, 5.1.2. REFUSED_STREAM tells the caller that it may repeat the request.
        return connection.Streams.Count < connection.Options.StreamsMax ? Http2Error.None : Http2Error.RefusedStream;
    }

    private bool TakeTrailers(in Frame frame, RequestHead head)
    {
        DataOutcome outcome = DataOutcome.Taken;
        Http2Stream? stream;
        // Trailers end the stream and have no pseudo-headers (RFC 9113, 8.1).
        bool isBroken = !frame.Has(Frame.EndStream) || head.IsMalformed || head.Fields is [{ Name: [':', ..] }, ..];
        lock (connection.Sync)
        {
            // An early answer closes the stream while the caller's trailers may be on their way (RFC 9113, 5.1, "closed").
            if (!connection.Streams.TryGet(frame.Stream, out stream) && !isBroken)
                return false;

            // IDs cannot be used twice (RFC 9113, 5.1.1).
            if (stream is null || stream.HasAllData)
                throw new Http2Exception(Http2Error.StreamClosed, "HEADERS of a stream that has ended");
            if (!isBroken)
                outcome = stream.TakeData(default, 0, isLast: true);
        }

        if (isBroken)
            connection.Responses.Reset(frame.Stream, Http2Error.Protocol);
        else
            GoOn(stream, outcome);
        return true;
    }

    private void GoOn(Http2Stream stream, DataOutcome outcome)
    {
        switch (outcome)
        {
            case DataOutcome.Whole:
                stream.Begin(application);
                break;
            case DataOutcome.Awaited:
                stream.Wake(mayRunHere: true);
                break;
            case DataOutcome.AfterTheEnd:
                // RFC 9113, 5.1, "half-closed (remote)".
                connection.Responses.Reset(stream.Id, Http2Error.StreamClosed);
                break;
            case DataOutcome.WrongLength:
                // RFC 9113, 8.1.1.
                connection.Responses.Reset(stream.Id, Http2Error.Protocol);
                break;
            case DataOutcome.TooMuch:
                // RFC 9113, 6.9.1.
                connection.Responses.Reset(stream.Id, Http2Error.FlowControl);
                break;
        }
    }
}
