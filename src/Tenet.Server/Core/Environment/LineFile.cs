using System.Globalization;
using System.Text;
using Tenet.Foundation.Checksums;
using Tenet.Foundation.Files;

namespace Tenet.Server;

/// <summary>A file of one line: a head, a text, and the CRC-32C of both, with spaces between them.</summary>
/// <param name="name">One of the <see cref="DataFiles"/>.</param>
/// <param name="head">Names the format.</param>
/// <param name="checksumFormat">How that format writes the checksum.</param>
internal sealed class LineFile(string name, string head, string checksumFormat = "x8")
{
    /// <returns>The text; null if the file is missing, unreadable or damaged.</returns>
    public string? Read(IFileSystem files, string directory) => Decode(WholeFile.ReadOrEmpty(files, Path.Combine(directory, name)));

    /// <returns>The text; null if the bytes are damaged, or of another format.</returns>
    public string? Decode(byte[] bytes)
    {
        string line = Encoding.UTF8.GetString(bytes);
        int end = line.LastIndexOf(' ');
        if (end <= head.Length)
            return null;
        string text = line[(head.Length + 1)..end];
        return Encode(text).AsSpan().SequenceEqual(bytes) ? text : null;
    }

    /// <inheritdoc cref="WholeFile.Write"/>
    public void Write(IFileSystem files, string directory, string text) => WholeFile.Write(files, Path.Combine(directory, name), Encode(text));

    private byte[] Encode(string text)
    {
        string line = $"{head} {text}";
        string checksum = Crc32C.Compute(Encoding.UTF8.GetBytes(line)).ToString(checksumFormat, CultureInfo.InvariantCulture);
        return Encoding.UTF8.GetBytes($"{line} {checksum}\n");
    }
}
