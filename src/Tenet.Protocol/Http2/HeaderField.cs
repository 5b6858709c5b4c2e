using System.Text;

namespace Tenet.Protocol.Http2;

/// <summary>One field of a header block. A field that the caller repeats by table index is the same object each time.</summary>
/// <param name="name">The name.</param>
/// <param name="value">The value.</param>
/// <param name="bytes">The length of both in bytes.</param>
internal sealed class HeaderField(string name, string value, int bytes)
{
    /// <summary>The bytes that HPACK adds to the size of each field.</summary>
    private const int Overhead = 32;

    public HeaderField(string name, string value)
        : this(name, value, Encoding.UTF8.GetByteCount(name) + Encoding.UTF8.GetByteCount(value))
    {
    }

    public string Name { get; } = name;

    public string Value { get; } = value;

    /// <summary>The size that counts toward the limits of tables and header lists.</summary>
    public int Size { get; } = bytes + Overhead;

    public override string ToString() => $"{Name}: {Value}";
}
