namespace Tenet.TestSupport.Http2.Rules;

/// <summary>The beginning of a connection, and the form of frames (RFC 9113, 3.4 to 4.3 and 6).</summary>
internal static class FrameRules
{
    private const byte Padded = Frame.Padded, Prioritized = Frame.Prioritized, EndHeaders = Frame.EndHeaders, EndStream = Frame.EndStream;

    private static readonly byte[] Call = HeaderBlock.Call().ToArray();

    private static readonly byte[] Beginning = [.. Call.Take(10)];

    private static readonly byte[] Rest = [.. Call.Skip(10)];

    public static IEnumerable<Rule> All =>
    [
        new("9113 3.4", "the preface byte by byte", static c =>
        {
            foreach (byte one in Http2Caller.Preface)
                c.Send([one]);
            c.Settings();
            c.Call(1);
        }, "answered") { Bare = true },
        new("9113 3.4", "preface, settings and a call in one piece", static c =>
        {
            byte[] settings = Frame.Bytes(FrameType.Settings, 0, 0, []);
            byte[] headers = Frame.Bytes(FrameType.Headers, EndHeaders, 1, Call);
            c[1].Awaited = true;
            c.Send([.. Http2Caller.Preface, .. settings, .. headers, .. Frame.Bytes(FrameType.Data, EndStream, 1, Http2Caller.SmallRange)]);
        }, "answered") { Bare = true },
        new("9113 3.4", "a ping before the settings", static c =>
        {
            c.Send(Http2Caller.Preface);
            c.Ping();
        }, "goodbye Protocol") { Bare = true },
        new("9113 3.4", "a call before the settings", static c =>
        {
            c.Send(Http2Caller.Preface);
            c.Call(1);
        }, "goodbye Protocol") { Bare = true },

        new("9113 4.1", "a frame of a kind that nobody knows, on the connection", static c => c.Frame((FrameType)0x16, 0xff, 0, new byte[100]), "goes on"),
        new("9113 4.1", "the same on a stream that is not open", static c => c.Frame((FrameType)0x16, 0xff, 7, new byte[100]), "goes on"),
        new("9113 4.1", "the same amid a request", static c =>
        {
            c.Headers(1, HeaderBlock.Call());
            c.Frame((FrameType)0xfe, 0xff, 1, 1, 2, 3);
            c.Data(1, Http2Caller.SmallRange);
        }, "answered"),
        new("9113 4.1", "flags that mean nothing", static c =>
        {
            c.Headers(1, HeaderBlock.Call());
            c.Frame(FrameType.Data, 0x1 | 0xf6, 1, Http2Caller.SmallRange);
            c.Frame(FrameType.WindowUpdate, 0xff, 0, 0, 0, 0, 1);
        }, "answered"),
        new("9113 4.1", "the reserved bit before a stream's number", static c =>
        {
            c.Headers(0x8000_0001, HeaderBlock.Call());
            c.Data(0x8000_0001, Http2Caller.SmallRange);
        }, "answered"),
        new("9113 4.2", "the largest frame", static c =>
        {
            c.Headers(1, HeaderBlock.Call());
            c.Data(1, LongKey(Frame.PayloadBytesMax));
        }, "answered"),
        new("9113 4.2", "a frame beyond that", static c =>
        {
            c.Headers(1, HeaderBlock.Call());
            c.Data(1, LongKey(Frame.PayloadBytesMax + 1));
        }, "goodbye FrameSize"),
        new("9113 4.2", "such a frame of an unknown kind", static c => c.Frame((FrameType)0x20, 0, 0, new byte[Frame.PayloadBytesMax + 1]), "goodbye FrameSize"),
        new("9113 4.2", "a frame that announces 16 MiB", static c => c.Send([0xff, 0xff, 0xff, 0, 0, 0, 0, 0, 1]), "goodbye FrameSize"),

        new("9113 6.1", "data on the connection", static c => c.Data(0, [1]), "goodbye Protocol"),
        new("9113 6.1", "data filled up", static c =>
        {
            c.Headers(1, HeaderBlock.Call());
            c.Frame(FrameType.Data, Padded | EndStream, 1, [200, .. Http2Caller.SmallRange, .. new byte[200]]);
        }, "answered"),
        new("9113 6.1", "nothing but filling, and then the message", static c =>
        {
            c.Headers(1, HeaderBlock.Call());
            c.Frame(FrameType.Data, Padded, 1, [255, .. new byte[255]]);
            c.Frame(FrameType.Data, Padded, 1, 0);
            c.Data(1, Http2Caller.SmallRange);
        }, "answered"),
        new("9113 6.1", "filling as long as the frame", static c =>
        {
            c.Headers(1, HeaderBlock.Call());
            c.Frame(FrameType.Data, Padded | EndStream, 1, [10, .. new byte[9]]);
        }, "goodbye Protocol"),
        new("9113 6.1", "filling announced in an empty frame", static c =>
        {
            c.Headers(1, HeaderBlock.Call());
            c.Frame(FrameType.Data, Padded | EndStream, 1);
        }, "goodbye FrameSize"),

        new("9113 6.2", "headers on the connection", static c => c.Frame(FrameType.Headers, EndHeaders, 0, Call), "goodbye Protocol"),
        new("9113 6.2", "headers filled up, with a priority", static c =>
        {
            c.Frame(FrameType.Headers, EndHeaders | Padded | Prioritized, 1, [7, 0x80, 0, 0, 3, 255, .. Call, .. new byte[7]]);
            c[1].Awaited = true;
            c.Data(1, Http2Caller.SmallRange);
        }, "answered"),
        new("9113 6.2", "filling longer than the headers", static c =>
        {
            c[1].Awaited = true;
            c.Frame(FrameType.Headers, EndHeaders | Padded, 1, [200, .. Call]);
        }, "goodbye Protocol") { Etcd = "reset Protocol", Because = "the fields of these headers would be missing in the table" },
        new("9113 6.2", "a priority cut off", static c => c.Frame(FrameType.Headers, EndHeaders | Prioritized, 1, 0, 0, 0), "goodbye FrameSize"),

        new("9113 6.3", "a priority for a stream that is not open", static c => c.Frame(FrameType.Priority, 0, 9, 0, 0, 0, 0, 10), "goes on"),
        new("9113 6.3", "a priority amid a request", static c =>
        {
            c.Headers(1, HeaderBlock.Call());
            c.Frame(FrameType.Priority, 0, 1, 0, 0, 0, 3, 10);
            c.Data(1, Http2Caller.SmallRange);
        }, "answered"),
        new("9113 6.3", "a stream that depends on itself", static c =>
        {
            c.Headers(1, HeaderBlock.Call());
            c.Frame(FrameType.Priority, 0, 1, 0, 0, 0, 1, 10);
            c.Data(1, Http2Caller.SmallRange);
        }, "answered"),
        new("9113 6.3", "a priority on the connection", static c => c.Frame(FrameType.Priority, 0, 0, 0, 0, 0, 1, 10), "goodbye Protocol"),
        new("9113 6.3", "a priority of four bytes", static c =>
        {
            c.Headers(1, HeaderBlock.Call());
            c.Frame(FrameType.Priority, 0, 1, 0, 0, 0, 1);
        }, "reset FrameSize") { Etcd = "goodbye FrameSize", Because = "the RFC minds the stream only" },

        new("9113 6.4", "a reset of the connection", static c => c.Frame(FrameType.Reset, 0, 0, 0, 0, 0, 8), "goodbye Protocol"),
        new("9113 6.4", "a reset of three bytes", static c =>
        {
            c.Watch(1);
            c.Frame(FrameType.Reset, 0, 1, 0, 0, 8);
        }, "goodbye FrameSize"),

        new("9113 6.5", "settings of a stream", static c => c.Frame(FrameType.Settings, 0, 1), "goodbye Protocol"),
        new("9113 6.5", "settings of five bytes", static c => c.Frame(FrameType.Settings, 0, 0, 0, 1, 0, 0, 0), "goodbye FrameSize"),
        new("9113 6.5", "an acknowledgement with settings in it", static c => c.Frame(FrameType.Settings, Frame.Ack, 0, 0, 3, 0, 0, 0, 1), "goodbye FrameSize"),

        new("9113 6.6", "a push from a client", static c => c.Frame(FrameType.PushPromise, EndHeaders, 1, [0, 0, 0, 2, .. Call]), "goodbye Protocol") { Etcd = "goes on",
            Because = "grpc-go drops it with its headers, so that the tables differ" },

        new("9113 6.7", "pings come back as they were", static c =>
        {
            c.Ping(0x0102030405060708);
            c.Ping(ulong.MaxValue);
            c.ReadUntil(() => c.PingsAnswered.Count == 2);
            c.Notes.Add(string.Join(' ', c.PingsAnswered.Select(static ping => ping.ToString("x"))));
        }, "102030405060708 ffffffffffffffff, goes on"),
        new("9113 6.7", "an answer to a ping that was never sent", static c => c.Frame(FrameType.Ping, Frame.Ack, 0, new byte[8]), "goes on"),
        new("9113 6.7", "a ping of a stream", static c => c.Frame(FrameType.Ping, 0, 1, new byte[8]), "goodbye Protocol"),
        new("9113 6.7", "a ping of seven bytes", static c => c.Frame(FrameType.Ping, 0, 0, new byte[7]), "goodbye FrameSize"),

        new("9113 6.8", "GOAWAY on a stream", static c => c.Frame(FrameType.Goodbye, 0, 1, new byte[8]), "goodbye Protocol"),
        new("9113 6.8", "GOAWAY cut off", static c => c.Frame(FrameType.Goodbye, 0, 0, new byte[7]), "goodbye FrameSize"),
        new("9113 6.8", "GOAWAY amid a request", static c =>
        {
            c.Headers(1, HeaderBlock.Call());
            c.Frame(FrameType.Goodbye, 0, 0, [.. new byte[8], .. "done"u8]);
            c.Data(1, Http2Caller.SmallRange);
        }, "answered"),

        new("9113 6.9", "a window change of three bytes", static c => c.Frame(FrameType.WindowUpdate, 0, 0, 0, 0, 1), "goodbye FrameSize"),

        new("9113 6.10", "headers in three frames, one of them empty", static c =>
        {
            c.Frame(FrameType.Headers, 0, 1, Beginning);
            c.Frame(FrameType.Continuation, 0, 1);
            c.Frame(FrameType.Continuation, EndHeaders, 1, Rest);
            c[1].Awaited = true;
            c.Data(1, Http2Caller.SmallRange);
        }, "answered"),
        new("9113 6.10", "headers in frames of one byte, the first with filling and a priority", static c =>
        {
            c.Frame(FrameType.Headers, Padded | Prioritized, 1, 2, 0, 0, 0, 0, 1, 0, 0);
            for (int i = 0; i < Call.Length; i++)
                c.Frame(FrameType.Continuation, i == Call.Length - 1 ? EndHeaders : (byte)0, 1, Call[i]);
            c[1].Awaited = true;
            c.Data(1, Http2Caller.SmallRange);
        }, "answered"),
        new("9113 6.10", "the end of the stream is said before that of its headers", static c =>
        {
            c.Frame(FrameType.Headers, EndStream, 1, Beginning);
            c.Frame(FrameType.Continuation, EndHeaders, 1, Rest);
            c[1].Awaited = true;
        }, "status 2") { Etcd = "open", Because = "grpc-go goes on to wait for the message" },
        new("9113 6.10", "a continuation of nothing", static c => c.Frame(FrameType.Continuation, EndHeaders, 1, Call), "goodbye Protocol"),
        new("9113 6.10", "a continuation after the last one", static c =>
        {
            c.Frame(FrameType.Headers, EndHeaders, 1, Call);
            c.Frame(FrameType.Continuation, EndHeaders, 1, 0x82);
        }, "goodbye Protocol"),
        new("9113 6.10", "a continuation on another stream", static c =>
        {
            c.Frame(FrameType.Headers, 0, 1, Beginning);
            c.Frame(FrameType.Continuation, EndHeaders, 3, Rest);
        }, "goodbye Protocol"),
        new("9113 6.10", "a ping amid headers", static c =>
        {
            c.Frame(FrameType.Headers, 0, 1, Beginning);
            c.Ping();
        }, "goodbye Protocol"),
        new("9113 6.10", "other headers amid headers", static c =>
        {
            c.Frame(FrameType.Headers, 0, 1, Beginning);
            c.Frame(FrameType.Headers, EndHeaders, 3, Call);
        }, "goodbye Protocol"),
        new("9113 6.10", "an unknown frame amid headers", static c =>
        {
            c.Frame(FrameType.Headers, 0, 1, Beginning);
            c.Frame((FrameType)0x16, 0, 1);
        }, "goodbye Protocol"),
    ];

    /// <summary>A range of a long key, as long as a frame shall be.</summary>
    private static byte[] LongKey(int bytes)
    {
        int message = bytes - 5;
        int key = message - 5;
        return [0, 0, 0, (byte)(message >> 8), (byte)message, 10, (byte)(key | 0x80), (byte)(key >> 7), .. Enumerable.Repeat((byte)'k', key), 56, 1];
    }
}
