using Google.Protobuf;
using Tenet.Client.Past.Moments;
using Tenet.Client.Past.Selecting;
using Tenet.Undo.Moments;
using Tenet.Undo.Selecting;

namespace Tenet.WebConsole.Undoing;

/// <summary>Reads the selector from a request. What is wrong with it throws <see cref="FormatException"/>.</summary>
internal static class PageSelection
{
    private const int MomentLengthMax = 200;
    private const int RevisionsLengthMax = 100_000;

    private static readonly ByteString UsualRoot = ByteString.CopyFromUtf8("/registry/");

    public static Selection Selection(this PageRequest request) => new(request.Keys())
    {
        Since = request.Moment("since"),
        Until = request.Moment("until"),
        Only = request.Limited("only", RevisionsLengthMax) is { } only ? RevisionSet.Parse(only) : null,
        Author = request.Text("author") is { Length: > 0 } author ? author : null,
        IsDeletionsOnly = request.Is("deletions"),
    };

    /// <returns>Null if the field is empty.</returns>
    public static PastMoment? Moment(this PageRequest request, string name)
    {
        if (request.Limited(name, MomentLengthMax) is not { } text)
            return null;
        return request.Part("zone") is { } zone
            ? new BrowserZone(zone.Text("name"), zone.Number<short>("minutes"), zone.Number<ushort>("steadyHours")).Parse(text, DateTimeOffset.UtcNow)
            : MomentText.Parse(text, DateTimeOffset.UtcNow, local: null);
    }

    public static KeySelector Keys(this PageRequest request)
    {
        KeyPattern? pattern = request.Bytes("match") is { IsEmpty: false } text ? new(text.Span) : null;
        (string Name, ByteString Root)? space = request.Text("namespace") is { Length: > 0 } name ? (name, RootOf(request.Bytes("prefix"))) : null;
        (KeySpan matching, KeySpan belowRoot) = (KeySpan.Prefix(pattern?.Prefix ?? ByteString.Empty), KeySpan.Prefix(space?.Root ?? ByteString.Empty));
        KeySpan[] ranges = [.. request.List("ranges").Select(range => RangeOf(range).Within(matching)?.Within(belowRoot)).OfType<KeySpan>()];
        return ranges.Length > 0
            ? new KeySelector(ranges) { Filter = new KeyFilter(pattern, space).Passes }
            : throw new FormatException("no key that you may read can meet all conditions. A pattern is for the whole key: begin it with the prefix, or with **");
    }

    private static string? Limited(this PageRequest request, string name, int lengthMax) => request.Text(name) switch
    {
        "" => null,
        string text => text.Length <= lengthMax ? text : throw new FormatException($"\"{name}\" has more than {lengthMax:N0} characters"),
    };

    private static KeySpan RangeOf(PageRequest range) =>
        range.Bytes("end") is { IsEmpty: false } end ? new(range.Bytes("key"), end) : throw new FormatException("a range of keys has no end");

    /// <summary>A prefix apart from the usual root is the API server's <c>--etcd-prefix</c>.</summary>
    private static ByteString RootOf(ByteString prefix) =>
        prefix.Span.StartsWith(UsualRoot.Span) || UsualRoot.Span.StartsWith(prefix.Span) ? UsualRoot : ByteString.CopyFrom([.. prefix.Span.TrimEnd((byte)'/'), (byte)'/']);
}
