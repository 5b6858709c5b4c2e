using System.Text.Json;
using Tenet.Client.Past.Moments;
using Tenet.Client.Past.Selecting;
using Tenet.CommandLine;
using Tenet.Ctl.Transactions;
using Tenet.Ctl.Usage;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Text;
using Tenet.Undo.Moments;
using Tenet.Undo.Selecting;
using Tenet.WebConsole.Undoing;

namespace Tenet.Fuzz.Parsers;

/// <summary>What people type into the tools and the console. What a tool prints for them to type is read back exactly.</summary>
internal sealed class ArgumentTarget : ParserTarget
{
    private const string Point = "c1-r5-e9-20260101T101500.000Z";

    private const string Request = """
        {"ranges":[{"key":"Lw==","end":"MA=="}],"match":"Lyoq","since":"2026-01-01 10:15Z","until":"5m","only":"3-5","author":"ann","deletions":true,
        "zone":{"name":"UTC","minutes":0,"steadyHours":9}}
        """;

    private static readonly TimeZoneInfo Zone = TimeZoneInfo.CreateCustomTimeZone("east", TimeSpan.FromHours(2), null, null);

    public override string Summary => "flags of the tools, moments, selectors, lines of transactions, quoted texts";

    protected override IEnumerable<Row> MakeRows() =>
    [
        Text("tool's flags", ["key -sw json --count=-0x1_0 --size 7 --wait=1h2.5m --life=30d --list=a,\"b,\"\"c\" -- -x"], static line => ReadFlags(line)).Or<UsageException>(),
        Text("moment", ["17", "1h30m", "2d", "2026-03-29 02:30", "2026-01-01T10:15:00.5+02:00", "@1767225600", Point], static text => MomentText.Parse(text, SampleAuthority.Now, Zone))
            .Or<FormatException>(),
        Text("point", [Point, "c1-r5-untimed"], static text => ReadsBack(text, PastPoint.Parse)).Or<FormatException>(),
        Text("revisions", ["3,5-9,7-12"], static text => ReadsBack(text, RevisionSet.Parse)).Or<FormatException>(),
        Utf8("pattern", [@"/a/*/\?/**"], static text => Matches(new KeyPattern(text), "/a/b/?/c/d"u8)).Or<FormatException>(),
        Utf8("console's selection", [Request], ReadSelection).Or<FormatException>().Or<JsonException>(),
        Text("duration", ["1h2m3.5s", "-1.5us"], static text => ReadsBack(text, static one => GoDurationReader.TryParse(one, out TimeSpan time, out _) ? GoDuration.Format(time) : null)),
        Text("size", ["512MiB", "8GB", "100"], static text => ByteSizes.Parse(text) is { } size && Holds(size >= 0, "a size does not overflow")),
        Text("condition", ["mod(\"a\\x00\") > \"5\"", "lease(`a`) = \"1f\""], ConditionLine.Parse).Or<CommandException>(),
        Text("words", ["put \"a\\n\\u00fc\\101\\U0001F400\" 'b c' d"], Words.Split).Or<CommandException>(),
        Utf8("quoted bytes", ["a\"\\\n\u00fc"], static bytes =>
            Holds(GoUnquote.TryRead(GoQuote.Bytes(bytes), out string back, out _) && RawText.Encode(back).SequenceEqual(bytes), "quoted bytes are read back")),
        Text("printed name", ["ann", PrintedText.Name("a b\n\u00fc")], PrintedText.TryParse),
    ];

    private static bool Matches(KeyPattern pattern, ReadOnlySpan<byte> key) => pattern.Matches(key) && Holds(key.StartsWith(pattern.Prefix.Span), "a match has the pattern's prefix");

    private static Selection ReadSelection(byte[] body)
    {
        using JsonDocument request = PageRequest.ReadAsync(new MemoryStream(body), new(BodyBytesMax: 1 << 20, ChangesMax: 1000), default).GetAwaiter().GetResult();
        return new PageRequest(request.RootElement).Selection();
    }

    private static ParsedArguments ReadFlags(string line)
    {
        FlagSet flags = new();
        flags.Switch("switch", 's', false, "");
        flags.Text("write", 'w', "", "");
        flags.Integer("count", 0, "");
        flags.Unsigned32("size", 0, "");
        flags.Duration("wait", default, "");
        flags.Duration("life", default, "");
        flags.List("list", [], "");
        return flags.Parse(line.Split(' '));
    }
}
