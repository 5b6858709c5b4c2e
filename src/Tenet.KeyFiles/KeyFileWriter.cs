using System.Buffers;
using System.Text;
using System.Text.Unicode;

namespace Tenet.KeyFiles;

/// <summary>Writes keys so that <see cref="KeyFileReader"/> gets the same bytes back without any option, and other tools read the same texts.</summary>
/// <param name="stream">Gets the file. It stays open.</param>
/// <param name="format">The format.</param>
/// <param name="isContinued">True if another writer has written the first keys of the file.</param>
internal sealed class KeyFileWriter(Stream stream, KeyFileFormat format, bool isContinued = false) : IDisposable
{
    /// <summary>YAML limits a key without <c>?</c> to 1,024 characters, and an escape has up to six for a byte.</summary>
    private const int SimpleKeyBytesMax = 160;

    private static readonly UTF8Encoding WithoutBom = new(encoderShouldEmitUTF8Identifier: false);
    private static readonly SearchValues<byte> PathBytes = SearchValues.Create("/ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_.-"u8);

    private readonly StreamWriter _output = new(stream, WithoutBom, bufferSize: 16 * 1024, leaveOpen: true);
    private bool _hasKeys = isContinued;

    public void Write(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        if (format == KeyFileFormat.Json)
            WriteJson(key, value);
        else
            WriteYaml(key, value);
        _hasKeys = true;
    }

    /// <summary>Ends the file.</summary>
    public void Complete()
    {
        if (!_hasKeys)
            _output.Write("{}\n");
        else if (format == KeyFileFormat.Json)
            _output.Write("\n}\n");
    }

    /// <summary>Ends a file that lacks keys so that no reader accepts it. YAML that just stops would be valid.</summary>
    public void Abandon()
    {
        if (_hasKeys)
            _output.Write("\n\"This export is incomplete.\n");
    }

    /// <summary>Passes what was written on to the stream. It does not end the file.</summary>
    public void Dispose() => _output.Dispose();

    private static bool IsText(ReadOnlySpan<byte> bytes) => Utf8.IsValid(bytes) && !bytes.ContainsAny(FileText.Controls);

    /// <summary>True for several lines that a block holds exactly, also after an editor has trimmed the ends of lines.</summary>
    private static bool FitsBlock(string text) => text.AsSpan().TrimEnd('\n').Contains('\n')
        && !char.IsWhiteSpace(text[0])
        && !text.EndsWith("\n\n", StringComparison.Ordinal)
        && !text.EndsWith(' ')
        && !text.Contains(" \n", StringComparison.Ordinal)
        && !text.Any(static one => one != '\n' && QuotedText.IsHidden(one));

    private void WriteJson(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        _output.Write(_hasKeys ? ",\n  " : "{\n  ");
        // A name in JSON can only be a string.
        QuotedText.Write(_output, Base64Marks.IsNeeded(key) ? Base64Marks.Mark + Convert.ToBase64String(key) : Encoding.UTF8.GetString(key));
        _output.Write(": ");
        if (!IsText(value))
            WriteQuoted($"{{\"{KeyFileReader.BytesField}\": ", Convert.ToBase64String(value), "}");
        else if (Base64Marks.IsMarked(value))
            WriteQuoted($"{{\"{KeyFileReader.TextField}\": ", Encoding.UTF8.GetString(value), "}");
        else
            QuotedText.Write(_output, Encoding.UTF8.GetString(value));
    }

    private void WriteYaml(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        bool isPath = key is [(byte)'/', ..] && !key.ContainsAnyExcept(PathBytes);
        bool isLong = key.Length > (isPath ? 6 * SimpleKeyBytesMax : SimpleKeyBytesMax);
        _output.Write(isLong ? "? " : "");
        if (isPath)
            _output.Write(Encoding.UTF8.GetString(key));
        else
            WriteScalar(key, mayBeBlock: false);
        _output.Write(isLong ? "\n: " : ": ");
        WriteScalar(value, mayBeBlock: true);
        _output.Write('\n');
    }

    private void WriteScalar(ReadOnlySpan<byte> bytes, bool mayBeBlock)
    {
        if (!IsText(bytes))
        {
            WriteQuoted("!!binary ", Convert.ToBase64String(bytes), "");
            return;
        }

        string text = Encoding.UTF8.GetString(bytes);
        if (Base64Marks.IsMarked(bytes))
            WriteQuoted("!!str ", text, "");
        else if (mayBeBlock && FitsBlock(text))
            WriteBlock(text);
        else
            QuotedText.Write(_output, text);
    }

    private void WriteBlock(string text)
    {
        _output.Write(text.EndsWith('\n') ? "|" : "|-");
        foreach (ReadOnlySpan<char> line in text.AsSpan().TrimEnd('\n').EnumerateLines())
        {
            _output.Write(line.IsEmpty ? "\n" : "\n  ");
            _output.Write(line);
        }
    }

    private void WriteQuoted(string before, string text, string after)
    {
        _output.Write(before);
        QuotedText.Write(_output, text);
        _output.Write(after);
    }
}
