using System.Buffers;
using System.Text;

namespace Tenet.Foundation.Certificates;

/// <summary>What one file of a <see cref="Trust"/> contained at one moment, or why it could not be read. Immutable.</summary>
internal sealed class FileReading
{
    private const int BytesMax = 256 * 1024 * 1024;
    private const int PieceBytes = 16 * 1024;

    private readonly string _path;
    private readonly TrustPart _part;
    private readonly byte[] _bytes = [];
    private readonly TrustException? _failure;

    /// <summary>A pipe gives its content once, and opening it again may block.</summary>
    private readonly bool _isPipe;

    public FileReading(string path, TrustPart part)
    {
        (_path, _part) = (path, part);
        try
        {
            using FileStream file = Open();
            _isPipe = !file.CanSeek;
            _bytes = ReadAll(file);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            _failure = new TrustException(part, $"open {path}: {TextOf(failure)}", failure);
        }
    }

    /// <exception cref="TrustException">The file could not be read.</exception>
    public byte[] Bytes => _failure is null ? _bytes : throw _failure;

    /// <exception cref="TrustException">The file could not be read.</exception>
    public string Text
    {
        get
        {
            using StreamReader text = new(new MemoryStream(Bytes), Encoding.UTF8, detectEncodingFromByteOrderMarks: true);
            return text.ReadToEnd();
        }
    }

    public bool HasSameBytes(FileReading other) => _bytes.AsSpan().SequenceEqual(other._bytes);

    /// <summary>Gets this reading if it is still true, otherwise a new one.</summary>
    public FileReading Renewed() => IsCurrent() ? this : new FileReading(_path, _part);

    /// <summary>Compares the content, because sizes and times of files can stay the same. It is called often, so it keeps no copy.</summary>
    public bool IsCurrent()
    {
        if (_isPipe)
            return true;
        if (_failure is not null)
            return new FileReading(_path, _part)._failure?.Message == _failure.Message;
        byte[] piece = ArrayPool<byte>.Shared.Rent(PieceBytes);
        try
        {
            using FileStream file = Open();
            ReadOnlySpan<byte> rest = _bytes;
            for (int count; (count = file.Read(piece)) > 0; rest = rest[count..])
            {
                if (!rest.StartsWith(piece.AsSpan(0, count)))
                    return false;
            }

            return rest.IsEmpty;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return false;
        }
        finally
        {
            // It may hold a key.
            ArrayPool<byte>.Shared.Return(piece, clearArray: true);
        }
    }

    private static byte[] ReadAll(FileStream file)
    {
        using MemoryStream all = new();
        byte[] piece = new byte[PieceBytes];
        for (int count; (count = file.Read(piece)) > 0;)
        {
            if (all.Length + count > BytesMax)
                throw new IOException("file too large");
            all.Write(piece, 0, count);
        }

        return all.ToArray();
    }

    /// <summary>Whoever renews the file must not be hindered.</summary>
#pragma warning disable RS0030 // It only reads.
    private FileStream Open() => new(_path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, bufferSize: 0);
#pragma warning restore RS0030

    private string TextOf(Exception failure) => failure switch
    {
        FileNotFoundException or DirectoryNotFoundException => "no such file or directory",
        UnauthorizedAccessException => Directory.Exists(_path) ? "is a directory" : "permission denied",
        _ => failure.Message,
    };
}
