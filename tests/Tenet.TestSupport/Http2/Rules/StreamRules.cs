namespace Tenet.TestSupport.Http2.Rules;

/// <summary>The life of streams, their windows, and settings (RFC 9113, 5 and 6.4 to 6.9).</summary>
internal static class StreamRules
{
    private const string TwiceOpened = "for grpc-go any second headers are a stream opened twice";

    private const string Trusting = "grpc-go does not check it";

    private const uint WindowMax = int.MaxValue;

    public static IEnumerable<Rule> All => [.. Lives, .. Windows, .. Settings];

    private static IEnumerable<Rule> Lives =>
    [
        new("9113 5.1", "data on a stream that is not open", static c => c.Data(1, [1]), "goodbye Protocol") { Etcd = "goes on", Because = Trusting },
        new("9113 5.1", "a reset of a stream that is not open, as gRPC's C core sends it", static c => c.Cancel(1), "goes on"),
        new("9113 5.1", "a larger window for a stream that is not open", static c => c.GrowWindow(1, 1), "goodbye Protocol") { Etcd = "goes on", Because = Trusting },
        new("9113 5.1", "data after the end of the request", static c =>
        {
            c.Watch(1);
            c.Data(1, []);
            c.Data(1, []);
            c[1].Awaited = true;
        }, "reset StreamClosed"),
        new("9113 5.1", "headers after the end of the request", static c =>
        {
            c.Watch(1);
            c.Data(1, []);
            c.Headers(1, new HeaderBlock().Field("a", "b"), last: true);
        }, "goodbye StreamClosed") { Etcd = "goodbye Protocol", Because = TwiceOpened },
        new("9113 5.1", "a reset, a larger window and a priority after the end of the call", static c =>
        {
            c.Call(1);
            c.ReadToEnd(1);
            c.GrowWindow(1, 10);
            c.Frame(FrameType.Priority, 0, 1, 0, 0, 0, 0, 1);
            c.Frame(FrameType.Reset, 0, 1, 0, 0, 0, 8);
            c.Frame(FrameType.Reset, 0, 1, 0, 0, 0, 8);
        }, "answered"),
        new("9113 5.1", "data on its way to a call that the server has ended", static c =>
        {
            c.Headers(1, HeaderBlock.Call("/nobody/Nothing"));
            c.ReadToEnd(1);
            c.Data(1, new byte[1000], last: false);
            c.Data(1, new byte[1000]);
        }, "status 12"),
        new("9113 5.1", "data on its way to a call that was reset by its own client", static c =>
        {
            c.Watch(1);
            c.Cancel(1);
            c.Data(1, Http2Caller.SmallRange);
        }, "goes on"),
        new("9113 5.1.1", "streams may be left out", static c =>
        {
            c.Call(5);
            c.Call(999);
            c.Call(2_000_000_001);
        }, "answered, answered, answered"),
        new("9113 5.1.1", "an even stream", static c => c.Call(2), "goodbye Protocol"),
        new("9113 5.1.1", "a stream below one that was opened", static c =>
        {
            c.Call(5);
            c.ReadToEnd(5);
            c.Headers(3, HeaderBlock.Call());
        }, "goodbye StreamClosed") { Etcd = "goodbye Protocol", Because = TwiceOpened },
        new("9113 5.1.1", "a stream once more", static c =>
        {
            c.Call(1);
            c.ReadToEnd(1);
            c.Headers(1, HeaderBlock.Call());
        }, "goodbye StreamClosed") { Etcd = "goodbye Protocol", Because = TwiceOpened },
        new("9113 5.4.2", "a call given up before, amid and after its request", static c =>
        {
            c.Headers(1, HeaderBlock.Call());
            c.Cancel(1);
            c.Headers(3, HeaderBlock.Call());
            c.Data(3, [0, 0, 0], last: false);
            c.Cancel(3, ErrorCode.None);
            c.Call(5);
            c.Cancel(5, (ErrorCode)0x12345678);
        }, "goes on"),
        new("9113 8.1", "trailers after the request", static c =>
        {
            c.Headers(1, HeaderBlock.Call());
            c.Data(1, Http2Caller.SmallRange, last: false);
            c.Headers(1, new HeaderBlock().Field("checksum", "1"), last: true);
        }, "answered") { Etcd = "goodbye Protocol", Because = TwiceOpened },
        new("9113 5.1", "trailers after an early answer", static c =>
        {
            c.Headers(1, HeaderBlock.Call(path: "/no.Such/Method"));
            c.ReadToEnd(1);
            c.Headers(1, new HeaderBlock().Field("checksum", "1"), last: true);
        }, "status 12") { Etcd = "goodbye Protocol", Because = TwiceOpened },
        new("9113 8.1", "trailers that are not the end", static c =>
        {
            c.Headers(1, HeaderBlock.Call());
            c.Headers(1, new HeaderBlock().Field("checksum", "1"));
        }, "reset Protocol") { Etcd = "goodbye Protocol", Because = TwiceOpened },
        new("9113 8.1", "trailers with a pseudo-header", static c =>
        {
            c.Headers(1, HeaderBlock.Call());
            c.Headers(1, new HeaderBlock().Field(":path", "/"), last: true);
        }, "reset Protocol") { Etcd = "goodbye Protocol", Because = TwiceOpened },
    ];

    private static IEnumerable<Rule> Windows =>
    [
        new("9113 6.9", "a connection's window that grows by nothing", static c => c.GrowWindow(0, 0), "goodbye Protocol"),
        new("9113 6.9", "a stream's window that grows by nothing", static c =>
        {
            c.Headers(1, HeaderBlock.Call());
            c.GrowWindow(1, 0);
        }, "reset Protocol"),
        new("9113 6.9.1", "a connection's window beyond 31 bits", static c => c.GrowWindow(0, WindowMax), "goodbye FlowControl") { Etcd = "goes on", Because = Trusting },
        new("9113 6.9.1", "a stream's window beyond 31 bits", static c =>
        {
            c.Headers(1, HeaderBlock.Call());
            c.GrowWindow(1, WindowMax);
        }, "reset FlowControl") { Etcd = "open", Because = Trusting },
        new("9113 6.9.1", "windows of exactly 31 bits", static c =>
        {
            c.GrowWindow(0, WindowMax - Http2Caller.DefaultWindow);
            c.Headers(1, HeaderBlock.Call());
            c.GrowWindow(1, WindowMax - Http2Caller.DefaultWindow);
            c.Data(1, Http2Caller.SmallRange);
        }, "answered"),
        new("9113 6.9.1", "an answer larger than both windows", static c =>
        {
            c.Refills = false;
            c.Headers(1, HeaderBlock.Call());
            c.Data(1, Http2Caller.LargeRange);
            c.ReadUntil(() => c[1].DataBytes == Http2Caller.DefaultWindow);
            // Each alone is not enough.
            c.GrowWindow(1, 200_000);
            c.GrowWindow(0, 1_000);
            c.ReadUntil(() => c[1].DataBytes == Http2Caller.DefaultWindow + 1_000);
            c.GrowWindow(0, 200_000);
        }, "answered"),
        new("9113 6.9.2", "a first window of nothing, opened later for the stream", static c =>
        {
            c.Settings((Setting.InitialWindowSize, 0));
            c.Call(1);
            c.Call(3);
            c.ReadUntil(() => c[1].HasHeaders);
            c.GrowWindow(3, 100);
            c.ReadToEnd(3);
            c.Notes.Add($"{c[1].DataBytes} bytes");
            c.GrowWindow(1, 3);
            c.ReadUntil(() => c[1].DataBytes == 3);
            c.GrowWindow(1, 1000);
        }, "0 bytes, answered, answered"),
        new("9113 6.9.2", "a first window that opens those of open streams", static c =>
        {
            c.Settings((Setting.InitialWindowSize, 0));
            c.Call(1);
            c.ReadUntil(() => c[1].HasHeaders);
            c.Settings((Setting.InitialWindowSize, 7));
            c.ReadUntil(() => c[1].DataBytes == 7);
            c.Settings((Setting.InitialWindowSize, 1000));
        }, "answered"),
        new("9113 6.9.2", "a window made smaller than what it has let through", static c =>
        {
            c.Refills = false;
            c.GrowWindow(0, 1_000_000);
            c.Headers(1, HeaderBlock.Call());
            c.Data(1, Http2Caller.LargeRange);
            c.ReadUntil(() => c[1].DataBytes == Http2Caller.DefaultWindow);
            c.Settings((Setting.InitialWindowSize, 35));
            c.ReadUntil(() => c.SettingsAcknowledged == 2);
            // It is at -65,500 now: this opens it by no more than ten bytes.
            c.GrowWindow(1, 65_510);
            c.ReadUntil(() => c[1].DataBytes == Http2Caller.DefaultWindow + 10);
            c.GrowWindow(1, 200_000);
        }, "answered"),
        new("9113 6.9.2", "a first window that carries an open one beyond 31 bits", static c =>
        {
            c.Headers(1, HeaderBlock.Call());
            c.GrowWindow(1, 10);
            c.Settings((Setting.InitialWindowSize, WindowMax));
        }, "goodbye FlowControl") { Etcd = "open", Because = Trusting },
    ];

    private static IEnumerable<Rule> Settings =>
    [
        new("9113 6.5.2", "pushes allowed, forbidden, and neither", static c =>
        {
            c.Settings((Setting.EnablePush, 1), (Setting.EnablePush, 0));
            c.Settings((Setting.EnablePush, 2));
        }, "goodbye Protocol") { Etcd = "goes on", Because = Trusting },
        new("9113 6.5.2", "a first window beyond 31 bits", static c => c.Settings((Setting.InitialWindowSize, WindowMax + 1)), "goodbye FlowControl"),
        new("9113 6.5.2", "frames smaller than everybody has to take", static c => c.Settings((Setting.MaxFrameSize, Frame.PayloadBytesMax - 1)), "goodbye Protocol") { Etcd = "goes on",
            Because = Trusting },
        new("9113 6.5.2", "frames larger than there are", static c => c.Settings((Setting.MaxFrameSize, 1 << 24)), "goodbye Protocol") { Etcd = "goes on", Because = Trusting },
        new("9113 6.5.2", "the largest frames", static c =>
        {
            c.Settings((Setting.MaxFrameSize, (1 << 24) - 1));
            c.Headers(1, HeaderBlock.Call());
            c.Data(1, Http2Caller.LargeRange);
        }, "answered"),
        new("9113 6.5.2", "settings that nobody knows", static c => c.Settings(((Setting)0, 1), ((Setting)0x99, uint.MaxValue), (Setting.MaxConcurrentStreams, 0)), "goes on"),
        new("9113 6.5.2", "no table of headers, and then a large one", static c =>
        {
            c.Settings((Setting.HeaderTableSize, 0));
            c.Call(1);
            c.ReadToEnd(1);
            c.Call(3);
            c.ReadToEnd(3);
            c.Settings((Setting.HeaderTableSize, uint.MaxValue));
            c.Call(5);
            c.ReadToEnd(5);
            c.Call(7);
        }, "answered, answered, answered, answered"),
        new("9113 6.5.3", "each settings frame is acknowledged, and the last value of a frame counts", static c =>
        {
            c.Settings((Setting.InitialWindowSize, 0), (Setting.InitialWindowSize, Http2Caller.DefaultWindow));
            for (int i = 0; i < 8; i++)
                c.Settings();
            c.ReadUntil(() => c.SettingsAcknowledged == 10);
            c.Call(1);
        }, "answered"),
        new("9113 6.5.3", "acknowledgements of nothing", static c =>
        {
            for (int i = 0; i < 4; i++)
                c.Frame(FrameType.Settings, Frame.Ack, 0);
        }, "goes on"),
    ];
}
