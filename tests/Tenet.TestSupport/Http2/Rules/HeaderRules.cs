namespace Tenet.TestSupport.Http2.Rules;

/// <summary>What the headers of a call may say (RFC 9113, 8; gRPC over HTTP/2).</summary>
internal static class HeaderRules
{
    public static IEnumerable<Rule> All =>
    [
        .. Authorities.Select(static authority => Of("9113 8.3.1", $"the server is called '{authority}'", HeaderBlock.Call(authority: authority), "answered")),
        Of("9113 8.3.1", "the server is not named", HeaderBlock.Call(authority: null), "answered"),
        Of("9113 8.3.1", "the server is named by host", HeaderBlock.Call(authority: null).Field("host", "a:1"), "answered"),
        Of("9113 8.3.1", "two names of the server that do not fit together", HeaderBlock.Call().Field("host", "another"), "answered"),
        Of("gRFC A41", "two hosts", HeaderBlock.Call(authority: null).Field("host", "a").Field("host", "b"), "HTTP 400, status 13"),
        Of("9113 8.3.1", "https without TLS, as behind proxies", HeaderBlock.Call(scheme: "https"), "answered"),
        Of("9113 8.3.1", "a scheme of the caller's own", HeaderBlock.Call(scheme: "unix"), "answered"),
        Of("9113 8.3.1", "no scheme", HeaderBlock.Call(scheme: null), "answered"),
        Of("9113 8.3.1", "no method", HeaderBlock.Call(method: null), "HTTP 405, status 13"),
        Of("gRPC requests", "GET", HeaderBlock.Call(method: "GET"), "HTTP 405, status 13"),
        Of("gRPC requests", "a method in small letters", HeaderBlock.Call(method: "post"), "HTTP 405, status 13"),
        Of("9113 8.3.1", "no path", HeaderBlock.Call(path: null), "status 12"),
        Of("9113 8.3.1", "an empty path", HeaderBlock.Call(path: ""), "status 12"),
        Of("gRPC requests", "a path without its first slash", HeaderBlock.Call(path: "etcdserverpb.KV/Range"), "status 12"),
        Of("gRPC requests", "a path in other letters", HeaderBlock.Call(path: "/etcdserverpb.kv/range"), "status 12"),
        Of("gRPC requests", "a path with a query", HeaderBlock.Call(path: HeaderBlock.Range + "?a=b"), "status 12"),
        Of("gRPC requests", "a path that would have to be decoded", HeaderBlock.Call(path: "/etcdserverpb.KV/%52ange"), "status 12"),

        Of("9113 8.3", "a pseudo-header that nobody knows", new HeaderBlock().Field(":color", "red").Raw(Call), "reset Protocol"),
        Of("9113 8.3", "a pseudo-header twice", new HeaderBlock().Field(":path", "/").Raw(Call), "reset Protocol"),
        Of("9113 8.3", "a pseudo-header after the others", HeaderBlock.Call(path: null).Field(":path", HeaderBlock.Range), "reset Protocol"),
        Of("9113 8.3", "the pseudo-header of answers", new HeaderBlock().Field(":status", "200").Raw(Call), "reset Protocol"),
        Of("9113 8.2.1", "capitals in a name", HeaderBlock.Call().Field("X-Kind", "a"), "reset Protocol"),
        Of("9113 8.2.1", "a name of nothing", HeaderBlock.Call().Field("", "a"), "reset Protocol"),
        Of("9113 8.2.1", "a blank in a name", HeaderBlock.Call().Field("x y", "a"), "reset Protocol"),
        Of("9113 8.2.1", "a colon within a name", HeaderBlock.Call().Field("x:y", "a"), "reset Protocol"),
        Of("9113 8.2.1", "a new line in a value", HeaderBlock.Call().Field("x", "a\nb: c"), "reset Protocol"),
        Of("9113 8.2.1", "a zero in a value", HeaderBlock.Call().Field("x", "a\0"), "reset Protocol"),
        Of("9113 8.2.1", "blanks around a value, and letters beyond ASCII", HeaderBlock.Call().Field("x", " a\t").Field("y", "\u00e4\u00ff").Field("z", ""), "answered"),
        Of("9113 8.2.2", "a header of HTTP/1's connections", HeaderBlock.Call().Field("connection", "close"), "reset Protocol"),
        Of("9113 8.2.2", "others of them", HeaderBlock.Call().Field("transfer-encoding", "chunked").Field("keep-alive", "1").Field("upgrade", "h2c").Field("proxy-connection", "a"), "answered"),
        Of("9113 8.2.2", "no te", HeaderBlock.Call(te: null), "answered"),
        Of("9113 8.2.2", "another te", HeaderBlock.Call(te: "gzip"), "answered"),
        Of("9113 8.2.3", "a cookie in pieces", HeaderBlock.Call().Field("cookie", "a=b").Field("cookie", "c=d"), "answered"),
        Of("9113 8.1.1", "a length that is not that of the request", HeaderBlock.Call().Field("content-length", "3"), "answered"),
        Of("9113 8.1.1", "a length that is no number", HeaderBlock.Call().Field("content-length", "x"), "answered"),
        Of("9110 10.1.1", "a wish to be told to go on", HeaderBlock.Call().Field("expect", "100-continue"), "answered"),

        Of("gRPC requests", "a content type with its codec", HeaderBlock.Call(type: "application/grpc+proto"), "answered"),
        Of("gRPC requests", "a content type with a parameter", HeaderBlock.Call(type: "application/grpc;charset=utf-8"), "answered"),
        Of("gRPC requests", "another content type", HeaderBlock.Call(type: "application/json"), "HTTP 415, status 3"),
        Of("gRPC requests", "that of gRPC in browsers", HeaderBlock.Call(type: "application/grpc-web"), "HTTP 415, status 3"),
        Of("gRPC requests", "a content type in capitals", HeaderBlock.Call(type: "Application/gRPC"), "HTTP 415, status 3"),
        Of("gRPC requests", "no content type", HeaderBlock.Call(type: null), "HTTP 415, status 3"),

        .. new[] { "1H", "99999999H", "5M", "30S", "30000m", "99999999u" }.Select(
            static time => Of("gRPC requests", $"a deadline of {time}", HeaderBlock.Call().Field("grpc-timeout", time), "answered")),
        .. new[] { "0n", "0S" }.Select(static time => Of("gRPC requests", $"a deadline of {time}", HeaderBlock.Call().Field("grpc-timeout", time), "status 4")),
        .. new[] { "", "5", "S", "5s", "-1S", "1.5S", "123456789S", " 5S" }.Select(static time =>
            Of("gRPC requests", $"a deadline of '{time}'", HeaderBlock.Call().Field("grpc-timeout", time), "HTTP 400, status 13")),

        Of("gRPC metadata", "binary metadata twice, with and without filling, and of nothing", HeaderBlock.Call().Field("x-bin", "AQ==").Field("x-bin", "AQ").Field("y-bin", ""), "answered"),
        Of("gRPC metadata", "binary metadata that is none", HeaderBlock.Call().Field("x-bin", "?"), "HTTP 400, status 13"),
        Of("gRPC metadata", "a name as often as one likes", Repeated(5_000, "x", "y"), "answered"),
        Of("gRPC metadata", "a value of a mebibyte", HeaderBlock.Call().Field("x", new string('v', 1 << 20)), "answered"),
        Of("gRPC metadata", "15 MiB in fields of a mebibyte", Repeated(15, "x", new string('v', (1 << 20) - 100)), "answered"),
        Of("gRPC metadata", "a little more than 16 MiB", Repeated(16, "x", new string('v', (1 << 20) - 33)), "reset FrameSize"),
        Of("gRPC metadata", "much more than that", Repeated(17, "x", new string('v', (1 << 20) - 33)), "goodbye EnhanceYourCalm"),

        Of("gRPC requests", "no message", HeaderBlock.Call(), "status 2", []),
        Of("gRPC requests", "a message cut off", HeaderBlock.Call(), "status 2", [0, 0, 0, 0, 9, 1]),
        Of("gRPC requests", "a message's header cut off", HeaderBlock.Call(), "status 2", [0, 0]),
        Of("gRPC requests", "a compressed message without a word of how", HeaderBlock.Call(), "status 13", [1, 0, 0, 0, 1, 0]),
        Of("gRPC requests", "a compression that nobody knows", HeaderBlock.Call().Field("grpc-encoding", "snappy"), "status 12", [1, 0, 0, 0, 1, 0]),
        Of("gRPC requests", "a message that is none", HeaderBlock.Call(), "status 13", [0, 0, 0, 0, 1, 0xff]),
        Of("gRPC requests", "a message of 4 GiB", HeaderBlock.Call(), "status 8", [0, 0xff, 0xff, 0xff, 0xff, 1]),
        Of("gRPC requests", "two messages where there is one", HeaderBlock.Call(), "answered", [.. Http2Caller.SmallRange, .. Http2Caller.SmallRange]),
        new("gRPC requests", "a message byte by byte", static c =>
        {
            c.Headers(1, HeaderBlock.Call());
            foreach (byte one in Http2Caller.SmallRange)
                c.Data(1, [one], last: false);
            c.Data(1, []);
        }, "answered"),
        new("gRPC requests", "an unknown method is refused before its message", static c => c.Headers(1, HeaderBlock.Call("/etcdserverpb.KV/Nothing")), "status 12"),
    ];

    private static IEnumerable<string> Authorities =>
        ["", "a:2379,b:2379", "/run/etcd.sock", "%2Frun%2Fetcd.sock", "#initially=[http://127.0.0.1:2379]", "[::1]:2379", "x@y:1", "caf\u00e9", "two words", "unix:/run/x"];

    private static byte[] Call => HeaderBlock.Call().ToArray();

    private static Rule Of(string where, string name, HeaderBlock block, string outcome) => Of(where, name, block, outcome, Http2Caller.SmallRange.ToArray());

    private static Rule Of(string where, string name, HeaderBlock block, string outcome, byte[] data) => new(where, name, c =>
    {
        c.Headers(1, block);
        c.Data(1, data);
    }, outcome);

    private static HeaderBlock Repeated(int times, string name, string value)
    {
        HeaderBlock block = HeaderBlock.Call();
        for (int i = 0; i < times; i++)
            block.Field(name, value);
        return block;
    }
}
