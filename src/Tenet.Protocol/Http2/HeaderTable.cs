namespace Tenet.Protocol.Http2;

/// <summary>The HPACK table of fields that a header block may refer to by index: the static ones, then the dynamic ones, newest first.</summary>
internal sealed class HeaderTable
{
    /// <summary>The size of the table that callers may use: the default of HTTP/2.</summary>
    public const int BytesMax = 4096;

    private static readonly HeaderField[] s_fixed =
    [
        new(":authority", ""), new(":method", "GET"), new(":method", "POST"), new(":path", "/"), new(":path", "/index.html"), new(":scheme", "http"),
        new(":scheme", "https"), new(":status", "200"), new(":status", "204"), new(":status", "206"), new(":status", "304"), new(":status", "400"),
        new(":status", "404"), new(":status", "500"), new("accept-charset", ""), new("accept-encoding", "gzip, deflate"), new("accept-language", ""),
        new("accept-ranges", ""), new("accept", ""), new("access-control-allow-origin", ""), new("age", ""), new("allow", ""), new("authorization", ""),
        new("cache-control", ""), new("content-disposition", ""), new("content-encoding", ""), new("content-language", ""), new("content-length", ""),
        new("content-location", ""), new("content-range", ""), new("content-type", ""), new("cookie", ""), new("date", ""), new("etag", ""), new("expect", ""),
        new("expires", ""), new("from", ""), new("host", ""), new("if-match", ""), new("if-modified-since", ""), new("if-none-match", ""), new("if-range", ""),
        new("if-unmodified-since", ""), new("last-modified", ""), new("link", ""), new("location", ""), new("max-forwards", ""), new("proxy-authenticate", ""),
        new("proxy-authorization", ""), new("range", ""), new("referer", ""), new("refresh", ""), new("retry-after", ""), new("server", ""), new("set-cookie", ""),
        new("strict-transport-security", ""), new("transfer-encoding", ""), new("user-agent", ""), new("vary", ""), new("via", ""), new("www-authenticate", ""),
    ];

    /// <summary>
    /// The dynamic table as a ring buffer; the newest field is at <see cref="_newest"/>. Its length is bounded by the largest table size, because
    /// each field counts at least 32 bytes.
    /// </summary>
    private HeaderField?[] _added = [];

    private int _newest;
    private int _count;
    private int _bytes;
    private int _bytesMax = BytesMax;

    /// <summary>The number of fixed entries.</summary>
    public static int FixedCount => s_fixed.Length;

    /// <summary>Changes whenever an index may refer to a different field.</summary>
    public int Version { get; private set; }

    /// <summary>Gets the field at an index; null if there is none.</summary>
    public HeaderField? Find(int number)
    {
        if (number <= s_fixed.Length)
            return number > 0 ? s_fixed[number - 1] : null;
        int age = number - s_fixed.Length - 1;
        return age < _count ? _added[(_newest - age) & (_added.Length - 1)] : null;
    }

    /// <summary>Adds a field and evicts the oldest ones to make space. A field larger than the table empties it.</summary>
    public void Add(HeaderField field)
    {
        Version++;
        EvictDownTo(_bytesMax - field.Size);
        if (field.Size > _bytesMax)
            return;
        if (_count == _added.Length)
            Grow();
        _newest = (_newest + 1) & (_added.Length - 1);
        _added[_newest] = field;
        _count++;
        _bytes += field.Size;
    }

    /// <summary>Changes how much the table may hold.</summary>
    public void Resize(int bytesMax)
    {
        Version++;
        _bytesMax = bytesMax;
        EvictDownTo(bytesMax);
    }

    private void EvictDownTo(int bytes)
    {
        while (_count > 0 && _bytes > bytes)
        {
            ref HeaderField? oldest = ref _added[(_newest - _count + 1) & (_added.Length - 1)];
            _bytes -= oldest!.Size;
            oldest = null;
            _count--;
        }
    }

    private void Grow()
    {
        var larger = new HeaderField?[Math.Max(8, _added.Length * 2)];
        for (int age = 0; age < _count; age++)
            larger[_count - 1 - age] = _added[(_newest - age) & (_added.Length - 1)];
        (_added, _newest) = (larger, _count - 1 & (larger.Length - 1));
    }
}
