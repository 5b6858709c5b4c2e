using Google.Protobuf;
using Tenet.Protocol.Space;

namespace Tenet.Server.Features.Usage;

/// <summary>
/// Makes a <see cref="LiveSample"/> of keys that come in order. Unlike <see cref="SpaceTally"/> it ranks prefixes of all depths together, so that samples stay
/// comparable when other keys appear.
/// </summary>
internal sealed class LiveTally(int pageSize)
{
    private const int PrefixesMax = 32;
    private const int DepthMax = 4;
    private const int NameBytesMax = 128;

    private const int PageHeaderBytes = 16;
    private const int RecordOverheadBytes = 33;

    private readonly byte[] _last = new byte[NameBytesMax];
    private readonly Stack<(int Length, long BytesBefore)> _open = new();
    private readonly TopRows _largest = new(PrefixesMax);
    private long _bytes;

    public void Add(ReadOnlySpan<byte> key, int recordBytes)
    {
        ReadOnlySpan<byte> name = key[..Math.Min(key.Length, NameBytesMax)];
        CloseLongerThan(name.CommonPrefixLength(_last));
        name.CopyTo(_last);

        // A slash at the start of a key belongs to the first segment.
        int length = _open.Count > 0 ? _open.Peek().Length : 1;
        while (_open.Count < DepthMax && name[length..].IndexOf((byte)'/') is >= 0 and int found)
        {
            length += found + 1;
            _open.Push((length, _bytes));
        }

        _bytes += PageShareOf(recordBytes);
    }

    public LiveSample Finish()
    {
        CloseLongerThan(0);
        Dictionary<ByteString, long> prefixes = _largest.Rows.ToDictionary(static row => row.Name, static row => row.LiveBytes);
        return new(_bytes, prefixes, prefixes.Count == PrefixesMax ? prefixes.Values.Min() : 0);
    }

    /// <summary>What a record takes among others of its size. A leaf is filled to nine tenths, has at least two records, and takes whole pages.</summary>
    private long PageShareOf(int recordBytes)
    {
        long bytes = recordBytes + RecordOverheadBytes;
        long records = Math.Max(2, (pageSize * 9 / 10 - PageHeaderBytes) / bytes);
        long pages = (PageHeaderBytes + records * bytes + pageSize - 1) / pageSize;
        return pages * pageSize / records;
    }

    private void CloseLongerThan(int length)
    {
        while (_open.Count > 0 && _open.Peek().Length > length)
        {
            (int end, long before) = _open.Pop();
            _largest.Offer(_bytes - before, _last.AsSpan(0, end), isKey: false, new() { LiveBytes = _bytes - before });
        }
    }
}
