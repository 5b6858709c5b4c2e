using System.Collections.Concurrent;
using System.Text;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Framing;

namespace Tenet.Client.Calls.Http2;

/// <summary>The header blocks of requests to one endpoint. One is cached for each method until the timeout, the token or the ticket changes.</summary>
internal sealed class RequestHeads(Uri root)
{
    private static readonly byte[] s_id = Field(WriteMetadata.Id, new string('0', WriteId.Digits));
    private static readonly byte[] s_repeat = Field(WriteId.Repeat.Key, WriteId.Repeat.Value);

    private readonly ConcurrentDictionary<string, Head> _heads = new(StringComparer.Ordinal);

    public byte[] For(string path, TimeSpan? timeout, string? token, bool requiresLeader = false, string? ticket = null)
    {
        if (!_heads.TryGetValue(path, out Head? head) || head.Timeout != timeout || head.Token != token || head.Ticket != ticket)
            _heads[path] = head = new Head(timeout, token, ticket, [.. Fields(path, timeout, token, ticket)]);
        byte[] block = requiresLeader ? head.WithLeader : head.Block;
        return TraceContext.Current is { } trace ? [.. block, .. Field("traceparent", trace.Parent), .. trace.State is null ? [] : Field("tracestate", trace.State)] : block;
    }

    /// <summary>Adds a write's ID to a block that has its ticket. The result is in the buffer if it fits.</summary>
    public static ReadOnlySpan<byte> WithId(byte[] block, WriteId write, Span<byte> buffer)
    {
        ReadOnlySpan<byte> repeat = write.IsRepeat ? s_repeat : default;
        int length = block.Length + repeat.Length + s_id.Length;
        Span<byte> whole = length <= buffer.Length ? buffer[..length] : new byte[length];
        block.CopyTo(whole);
        repeat.CopyTo(whole[block.Length..]);
        s_id.CopyTo(whole[^s_id.Length..]);
        write.Id.TryFormat(whole[^WriteId.Digits..], out _, WriteId.Format);
        return whole;
    }

    private List<byte> Fields(string path, TimeSpan? timeout, string? token, string? ticket)
    {
        string host = root.HostNameType == UriHostNameType.IPv6 ? $"[{root.IdnHost}]" : root.IdnHost;
        List<byte> block =
        [
            0x83, // :method: POST
            (byte)(root.Scheme == Uri.UriSchemeHttps ? 0x87 : 0x86), // :scheme
            .. Field(":path", path),
            .. Field(":authority", root.IsDefaultPort ? host : $"{host}:{root.Port}"),
            .. Field("te", "trailers"),
            .. Field("content-type", CallContentType.Plain),
            .. Field("user-agent", CallMetadata.UserAgent),
            .. Field(CallMetadata.ApiVersionName, CallMetadata.ApiVersion),
        ];
        if (timeout is { } limit)
            block.AddRange(Field("grpc-timeout", CallTimeout.Format(limit)));
        if (token is not null)
            block.AddRange(Field(CallMetadata.TokenName, token));
        if (ticket is not null)
            block.AddRange(Field(WriteMetadata.Ticket, ticket));
        return block;
    }

    /// <summary>Encodes a header field that the server does not add to its dynamic table (RFC 7541, 6.2.2).</summary>
    private static byte[] Field(string name, string value) => [0, .. Text(name), .. Text(value)];

    private static byte[] Text(string text)
    {
        byte[] bytes = Encoding.UTF8.GetBytes(text);
        if (bytes.Length < 0x7f)
            return [(byte)bytes.Length, .. bytes];
        List<byte> length = [0x7f];
        int rest = bytes.Length - 0x7f;
        for (; rest >= 0x80; rest >>= 7)
            length.Add((byte)(rest | 0x80));
        return [.. length, (byte)rest, .. bytes];
    }

    private sealed record Head(TimeSpan? Timeout, string? Token, string? Ticket, byte[] Block)
    {
        public byte[] WithLeader { get; } = [.. Block, .. Field(CallMetadata.RequireLeader.Key, CallMetadata.RequireLeader.Value)];
    }
}
