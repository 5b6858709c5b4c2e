namespace Tenet.TestSupport.Http2.Rules;

/// <summary>The compression of headers (RFC 7541). What cannot be read ends the connection, as the tables of both sides would differ from then on.</summary>
internal static class CompressionRules
{
    private const string Broken = "goodbye Compression";

    /// <summary>Where the table begins that the caller fills.</summary>
    private const ulong Newest = 62;

    public static IEnumerable<Rule> All =>
    [
        new("7541 2.3.1", "fields of the fixed table", static c => c.Call(1, new HeaderBlock().Indexed(3).Indexed(6).Named(4, HeaderBlock.Range).Named(1, "x").Named(31, "application/grpc")),
            "answered"),
        new("7541 2.3.2", "fields that the call before has left", static c =>
        {
            c.Call(1, new HeaderBlock().Remembered(":path", HeaderBlock.Range).Remembered(":method", "POST").Remembered("content-type", "application/grpc"));
            c.Call(3, new HeaderBlock().Indexed(Newest + 1).Indexed(Newest + 2).Indexed(Newest));
            c.Call(5, new HeaderBlock().Named(Newest + 2, HeaderBlock.Range, remembered: true).Indexed(Newest + 2).Indexed(Newest + 1));
        }, "answered, answered, answered"),
        new("7541 2.3.3", "fields of a call that is refused are remembered as well", static c =>
        {
            c.Call(1, new HeaderBlock().Remembered(":path", HeaderBlock.Range).Field("X", "y"));
            c.Headers(3, new HeaderBlock().Field(":path", "/").Remembered("content-type", "application/grpc").Field(":late", ""), last: true);
            c.Call(5, new HeaderBlock().Indexed(3).Indexed(Newest + 1).Indexed(Newest));
        }, "reset Protocol, reset Protocol, answered"),
        new("7541 2.3.3", "field nothing", static c => c.Headers(1, HeaderBlock.Call().Indexed(0)), Broken),
        new("7541 2.3.3", "a field beyond the table", static c => c.Headers(1, HeaderBlock.Call().Indexed(Newest)), Broken),
        new("7541 2.3.3", "a name beyond the table", static c => c.Headers(1, HeaderBlock.Call().Named(Newest, "x")), Broken),
        new("7541 2.3.3", "a field beyond every table", static c => c.Headers(1, HeaderBlock.Call().Indexed(uint.MaxValue)), Broken),

        new("7541 4.2", "a smaller table, said at the beginning", static c => c.Call(1, new HeaderBlock().TableSize(0).TableSize(100).Raw(Call)), "answered"),
        new("7541 4.2", "the size of the table after a field", static c => c.Headers(1, new HeaderBlock().Remembered("a", "b").Raw(Call).TableSize(100)), Broken),
        new("7541 6.3", "a table larger than was allowed", static c => c.Headers(1, new HeaderBlock().TableSize(4097).Raw(Call)), Broken),
        new("7541 4.3", "a table of nothing forgets all", static c =>
        {
            c.Call(1, HeaderBlock.Call().Remembered("a", "b"));
            c.ReadToEnd(1);
            c.Headers(3, new HeaderBlock().TableSize(0).TableSize(4096).Raw(Call).Indexed(Newest));
        }, Broken),
        new("7541 4.4", "the oldest go when space is needed, and no more than must", static c =>
        {
            // 64 entries of 64 bytes fill the table; one more puts out the first.
            HeaderBlock block = HeaderBlock.Call(path: null);
            HeaderBlock paths = new HeaderBlock().Remembered(":path", HeaderBlock.Range.PadRight(27));
            c.Call(1, paths.Raw(HeaderBlock.Call(path: null).ToArray()).Field("x", "y"));
            for (int i = 0; i < 63; i++)
                block.Remembered("n", new string('v', 31));
            c.Call(3, new HeaderBlock().Field(":path", HeaderBlock.Range).Raw(block.ToArray()).Indexed(Newest + 62));
            c.ReadToEnd(3);
            c.Headers(5, HeaderBlock.Call().Remembered("n", new string('v', 31)).Indexed(Newest + 63).Indexed(Newest + 64));
        }, Broken),
        new("7541 4.4", "an entry larger than the table empties it", static c =>
        {
            c.Call(1, HeaderBlock.Call().Remembered("a", "b").Remembered("c", new string('v', 4096 - 32)));
            c.ReadToEnd(1);
            c.Headers(3, HeaderBlock.Call().Indexed(Newest));
        }, Broken),
        new("7541 4.4", "an entry named by the one that it puts out", static c =>
        {
            string name = new('n', 2000);
            c.Call(1, HeaderBlock.Call().Remembered(name, new string('v', 2000)));
            c.Call(3, HeaderBlock.Call().Named(Newest, new string('w', 2000), remembered: true));
            c.Call(5, HeaderBlock.Call().Indexed(Newest));
        }, "answered, answered, answered"),

        new("7541 5.1", "numbers longer than they need be",
            static c => c.Call(1, HeaderBlock.Call(te: null).Raw(0, 0x7f, 0x80, 0x80, 0).Raw([.. new byte[127].Select(static _ => (byte)'n')]).Text("v", huffman: false)), "answered"),
        new("7541 5.1", "a number without end", static c => c.Headers(1, HeaderBlock.Call().Raw([0xff, .. Enumerable.Repeat((byte)0xff, 20), 0])), Broken),
        new("7541 5.1", "a number cut off", static c => c.Headers(1, HeaderBlock.Call().Raw(0xff, 0x80)), Broken),
        new("7541 5.2", "a text of 4 GiB", static c => c.Headers(1, HeaderBlock.Call().Raw(0, 1, (byte)'n').Integer(0, 7, uint.MaxValue).Raw(1, 2, 3)), Broken),
        new("7541 5.2", "a text cut off", static c => c.Headers(1, HeaderBlock.Call().Raw(0, 1, (byte)'n', 5, (byte)'v')), Broken),
        new("7541 5.2", "a name and nothing else", static c => c.Headers(1, HeaderBlock.Call().Raw(0, 1, (byte)'n')), Broken),
        new("7541 5.2", "a call in Huffman's code", static c => c.Call(1, new HeaderBlock()
            .Field(":method", "POST", huffman: true).Field(":path", HeaderBlock.Range, huffman: true).Field("content-type", "application/grpc", huffman: true)
            .Field("every", string.Concat(Enumerable.Range(32, 224).Where(static letter => letter != 127).Select(static letter => (char)letter)), huffman: true)), "answered"),
        new("7541 5.2", "eight ones to fill up", static c => c.Headers(1, HeaderBlock.Call().Raw(0, 1, (byte)'n', 0x82, 0x1f, 0xff)), Broken),
        new("7541 5.2", "zeros to fill up", static c => c.Headers(1, HeaderBlock.Call().Raw(0, 1, (byte)'n', 0x81, 0x18)), Broken),
        new("7541 5.2", "the end of the text within it", static c => c.Headers(1, HeaderBlock.Call().Raw(0, 1, (byte)'n', 0x84, 0xff, 0xff, 0xff, 0xff)), Broken),
        new("7541 5.2", "a text of nothing in Huffman's code", static c => c.Call(1, HeaderBlock.Call().Raw(0, 1, (byte)'n', 0x80)), "answered"),
        new("7541 6.2.3", "a field that nobody may remember", static c => c.Call(1, HeaderBlock.Call().Secret("x", "y")), "answered"),
        new("9113 4.3", "a block that ends before its frame does", static c => c.Headers(1, HeaderBlock.Call().Raw(0x40)), Broken),
    ];

    private static byte[] Call => HeaderBlock.Call().ToArray();
}
