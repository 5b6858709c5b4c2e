namespace Tenet.Bench.Http2;

/// <summary>The calls of one connection.</summary>
/// <param name="Path">Their method.</param>
/// <param name="Count">How many there are.</param>
/// <param name="Request">The messages of a call as gRPC frames, by its number; null if no more calls are to be made.</param>
internal sealed record Calls(string Path, int Count, Func<int, byte[]?> Request)
{
    /// <summary>How many are open at once.</summary>
    public int Depth { get; init; } = Count;

    /// <summary>If false, a call gets one window of 64 KiB and no more, as when a program does not take its messages. The socket is still read.</summary>
    public bool Reads { get; init; } = true;

    /// <summary>For a stream that stays open: the number of messages that make its answer. 0 for unary calls.</summary>
    public int StreamMessages { get; init; }

    /// <summary>An answer with fewer bytes is not whole.</summary>
    public long AnswerBytesMin { get; init; }
}

/// <summary>Makes calls, and counts the bytes of their answers without keeping them. A refusal or a broken connection is a result, not an exception.</summary>
internal sealed class CountingConnection(Calls calls, CancellationToken stop) : Http2Connection(calls.Path, calls.Reads ? int.MaxValue : UnreadWindow)
{
    private const int UnreadWindow = 65_535;

    private readonly Dictionary<int, Answer> _open = [];
    private byte[]? _next;
    private int _made;
    private bool _exhausted;
    private volatile bool _broken;
    private volatile bool _answers;

    /// <summary>The calls that got their whole answer.</summary>
    public int Whole { get; private set; }

    /// <summary>Whether a first message has arrived, or none ever will; readable from any thread.</summary>
    public bool HasBegun => _answers || _broken;

    /// <summary>A connection that does not read stays until it is stopped.</summary>
    public override bool IsDone => _broken || stop.IsCancellationRequested || (calls.Reads && _exhausted && _open.Count == 0);

    public override void Turn(bool readable)
    {
        try
        {
            base.Turn(readable);
        }
        catch (IOException)
        {
            _broken = true;
        }
    }

    protected override void OnBatch()
    {
        while (!_exhausted && _open.Count < calls.Depth)
        {
            _next ??= _made < calls.Count ? calls.Request(_made++) : null;
            _exhausted = _next is null;
            if (_next is null || SendWindow < _next.Length)
                return;
            int stream = AppendHeaders();
            AppendData(stream, _next, end: calls.StreamMessages == 0);
            _open[stream] = new Answer();
            _next = null;
        }
    }

    protected override void OnData(int stream, ReadOnlySpan<byte> data)
    {
        if (!_open.TryGetValue(stream, out Answer? answer))
            return;
        answer.Add(data);
        _answers |= answer.Messages > 0;
        if (calls.StreamMessages > 0 && answer.Messages >= calls.StreamMessages)
            OnEnd(stream);
    }

    protected override void OnEnd(int stream)
    {
        _answers = true;
        if (_open.Remove(stream, out Answer? answer) && answer.Messages >= Math.Max(1, calls.StreamMessages) && answer.Bytes >= calls.AnswerBytesMin)
            Whole++;
    }

    protected override void OnReset(int stream, int code) => _open.Remove(stream);

    /// <summary>Follows the lengths of the messages of one answer.</summary>
    private sealed class Answer
    {
        private const int PrefixBytes = 5;

        private int _prefixRead;
        private long _missing;

        /// <summary>The messages that have arrived to their last byte.</summary>
        public int Messages { get; private set; }

        public long Bytes { get; private set; }

        public void Add(ReadOnlySpan<byte> data)
        {
            Bytes += data.Length;
            while (!data.IsEmpty)
            {
                int taken = 1;
                if (_prefixRead < PrefixBytes)
                {
                    // The first byte says whether the message is compressed, the other four how long it is.
                    _missing = _prefixRead++ == 0 ? 0 : _missing << 8 | data[0];
                }
                else
                {
                    taken = (int)Math.Min(_missing, data.Length);
                    _missing -= taken;
                }

                data = data[taken..];
                if (_prefixRead < PrefixBytes || _missing > 0)
                    continue;
                Messages++;
                _prefixRead = 0;
            }
        }
    }
}
