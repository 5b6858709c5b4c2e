using System.Globalization;
using System.Text;
using Tenet.Foundation.Text;

namespace Tenet.State.Members;

/// <summary>
/// Writes JSON with the same bytes as Go's encoder: compact, properties in the order of the calls, and with HTML characters escaped. Stored
/// members must have the same bytes on all members, and System.Text.Json escapes other characters.
/// </summary>
internal sealed class GoJson
{
    private readonly StringBuilder _text = new();
    private bool _separate;

    public GoJson BeginObject()
    {
        Separate();
        _text.Append('{');
        _separate = false;
        return this;
    }

    public GoJson EndObject()
    {
        _text.Append('}');
        _separate = true;
        return this;
    }

    public GoJson Name(string name)
    {
        Separate();
        AppendString(name);
        _text.Append(':');
        _separate = false;
        return this;
    }

    public GoJson String(string value)
    {
        Separate();
        AppendString(value);
        return this;
    }

    public GoJson Number(ulong value) => Raw(value.ToString(CultureInfo.InvariantCulture));

    public GoJson Boolean(bool value) => Raw(value ? "true" : "false");

    /// <summary>Writes an array of strings; null for an empty list, as Go does for a nil slice.</summary>
    public GoJson Strings(IReadOnlyList<string> values)
    {
        if (values.Count == 0)
            return Raw("null");
        Separate();
        _text.Append('[');
        _separate = false;
        foreach (string value in values)
            String(value);
        _text.Append(']');
        _separate = true;
        return this;
    }

    /// <summary>Writes an array of numbers.</summary>
    public GoJson Numbers(IReadOnlyList<ulong> values)
    {
        Separate();
        _text.Append('[');
        _separate = false;
        foreach (ulong value in values)
            Number(value);
        _text.Append(']');
        _separate = true;
        return this;
    }

    public GoJson Raw(string json)
    {
        Separate();
        _text.Append(json);
        return this;
    }

    public override string ToString() => _text.ToString();

    public byte[] ToBytes() => Encoding.UTF8.GetBytes(ToString());

    private void Separate()
    {
        if (_separate)
            _text.Append(',');
        _separate = true;
    }

    /// <summary>Released members store the replacement character itself, not its escape.</summary>
    private void AppendString(string value) => GoJsonEscapes.Quote(_text, value, replacement: "\ufffd");
}
