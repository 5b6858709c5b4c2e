using System.Text;
using Tenet.Foundation.Text;

namespace Tenet.CommandLine;

/// <summary>
/// Writes compact JSON with the same bytes as Go's encoder: without white space, with <c>&lt; &gt; &amp;</c> escaped, and lower-case
/// escapes.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class GoJsonWriter
{
    private readonly StringBuilder _text = new();
    private bool _needsComma;

    /// <summary>The JSON written so far.</summary>
    public override string ToString() => _text.ToString();

    /// <summary>Begins an object.</summary>
    public GoJsonWriter BeginObject() => Open('{');

    /// <summary>Ends an object.</summary>
    public GoJsonWriter EndObject() => Close('}');

    /// <summary>Begins an array.</summary>
    public GoJsonWriter BeginArray() => Open('[');

    /// <summary>Ends an array.</summary>
    public GoJsonWriter EndArray() => Close(']');

    /// <summary>Writes the name of the next value.</summary>
    public GoJsonWriter Name(string name)
    {
        Text(name);
        _text.Append(':');
        _needsComma = false;
        return this;
    }

    /// <summary>Writes a string.</summary>
    public GoJsonWriter Text(string text)
    {
        GoJsonEscapes.Quote(Separate(), text);
        return this;
    }

    /// <summary>Writes bytes as Base64.</summary>
    public GoJsonWriter Bytes(ReadOnlySpan<byte> bytes)
    {
        Separate().Append('"').Append(Convert.ToBase64String(bytes)).Append('"');
        return this;
    }

    /// <summary>Writes a whole number.</summary>
    public GoJsonWriter Number(long number)
    {
        Separate().Append(number);
        return this;
    }

    /// <summary>Writes a whole number.</summary>
    public GoJsonWriter Number(ulong number)
    {
        Separate().Append(number);
        return this;
    }

    /// <summary>Writes a boolean.</summary>
    public GoJsonWriter Truth(bool value)
    {
        Separate().Append(value ? "true" : "false");
        return this;
    }

    /// <summary>Writes null.</summary>
    public GoJsonWriter Null()
    {
        Separate().Append("null");
        return this;
    }

    /// <summary>Moves the JSON written so far to the output. The document goes on.</summary>
    internal void MoveTo(OutputWriter output)
    {
        output.Write(ToString());
        _text.Clear();
    }

    private GoJsonWriter Open(char bracket)
    {
        Separate().Append(bracket);
        _needsComma = false;
        return this;
    }

    private GoJsonWriter Close(char bracket)
    {
        _text.Append(bracket);
        _needsComma = true;
        return this;
    }

    private StringBuilder Separate()
    {
        if (_needsComma)
            _text.Append(',');
        _needsComma = true;
        return _text;
    }
}
