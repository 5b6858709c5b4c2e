using System.Buffers.Binary;
using System.IO.Compression;
using System.Text.Json;
using Tenet.Foundation;
using Tenet.Foundation.Hashes;

namespace Tenet.Archive;

/// <summary>
/// The form that all objects share (docs/spec/archive.md, 3): a header in JSON, a body that is compressed and may be encrypted, and the SHA-256 of everything
/// before it.
/// </summary>
internal sealed class ArchiveObject : IDisposable
{
    private const int HeaderBytesMax = 64 * 1024;

    /// <summary>At its fastest, Brotli compresses each write by itself. Small entries must be collected, or they would not shrink.</summary>
    private const int BlockBytes = 64 * 1024;

    private static readonly byte[] s_magic = "tenetarc"u8.ToArray();

    private readonly VerifiedStream _verified;
    private readonly SealedChunks? _decrypted;

    private ArchiveObject(VerifiedStream verified, string name, string path, ArchiveKeys keys)
    {
        _verified = verified;
        Path = path;
        byte[] text = ReadMagicAndHeader();
        if (Parse(text, ReadSeal) is { } seal)
        {
            // The chain is a hash of entries without a key. In the clear it would let anybody test a guess of a secret.
            _decrypted = new SealedChunks(keys.CipherOf(seal, name, text) ?? throw LacksKey(keys, seal), verified, path);
            text = ReadHeader(_decrypted);
        }

        Header = Parse(text, ObjectHeader.Read);
        Body = new BufferedStream(new BrotliStream(_decrypted ?? (Stream)verified, CompressionMode.Decompress, leaveOpen: true), BlockBytes);
    }

    /// <summary>The object in a message.</summary>
    public string Path { get; }

    public bool IsEncrypted => _decrypted is not null;

    /// <summary>The header. What it says is certain only after <see cref="Finish"/>.</summary>
    public ObjectHeader Header { get; }

    /// <summary>The body. What it says is certain only after <see cref="Finish"/>.</summary>
    public Stream Body { get; }

    /// <summary>The SHA-256 at the end of the object, after <see cref="Finish"/>.</summary>
    public string? Digest { get; private set; }

    public static void Write(Stream target, string name, ObjectHeader header, ArchiveKeys keys, Action<Stream> body)
    {
        ObjectSeal? seal = keys.NewSeal();
        byte[] text = seal?.ToJson() ?? header.ToJson();
        using DigestingStream digesting = new(target);
        digesting.Write([.. s_magic, .. WithLength(text)]);
        using SealedChunks? encrypted = seal is null ? null : new SealedChunks(keys.CipherOf(seal, name, text)!, digesting, name);
        encrypted?.Write(WithLength(header.ToJson()));
        using (BufferedStream compressed = new(new BrotliStream(encrypted ?? (Stream)digesting, CompressionLevel.Fastest, leaveOpen: true), BlockBytes))
            body(compressed);
        encrypted?.Complete();
        target.Write(digesting.Digest());
    }

    /// <summary>Reads the header. The source is disposed with the object, or at once if this fails.</summary>
    public static ArchiveObject Open(Stream source, string name, string path, ArchiveKeys keys)
    {
        VerifiedStream verified = new(source, Sha256.Bytes, path);
        try
        {
            return new ArchiveObject(verified, name, path, keys);
        }
        catch
        {
            verified.Dispose();
            throw;
        }
    }

    /// <summary>Fills a buffer from the body.</summary>
    /// <returns>Fewer bytes than the buffer has only at the end.</returns>
    /// <exception cref="CorruptionException">The object has changed since it was written.</exception>
    public int Read(Span<byte> buffer)
    {
        try
        {
            return Body.ReadAtLeast(buffer, buffer.Length, throwOnEndOfStream: false);
        }
        catch (Exception failure) when (failure is InvalidOperationException or InvalidDataException)
        {
            throw new CorruptionException(Path, _verified.Offset, "compressed data", failure.Message);
        }
    }

    /// <summary>Reads what is left and compares the digest.</summary>
    /// <exception cref="CorruptionException">The object has changed since it was written.</exception>
    public void Finish()
    {
        _decrypted?.CopyTo(Stream.Null, BlockBytes);
        Digest ??= _verified.Finish();
    }

    public void Dispose()
    {
        Body.Dispose();
        _decrypted?.Dispose();
        _verified.Dispose();
    }

    private static byte[] WithLength(byte[] text)
    {
        Span<byte> length = stackalloc byte[sizeof(int)];
        BinaryPrimitives.WriteInt32LittleEndian(length, text.Length);
        return [.. length, .. text];
    }

    private byte[] ReadMagicAndHeader()
    {
        byte[] magic = new byte[s_magic.Length];
        _ = _verified.ReadAtLeast(magic, magic.Length, throwOnEndOfStream: false);
        return magic.AsSpan().SequenceEqual(s_magic) ? ReadHeader(_verified) : throw new CorruptionException(Path, 0, "an object of an archive", "something else");
    }

    private byte[] ReadHeader(Stream source)
    {
        Span<byte> start = stackalloc byte[sizeof(int)];
        int length = source.ReadAtLeast(start, start.Length, throwOnEndOfStream: false) == start.Length ? BinaryPrimitives.ReadInt32LittleEndian(start) : -1;
        if (length is < 0 or > HeaderBytesMax)
            throw new CorruptionException(Path, s_magic.Length, "the length of a header", $"{length}");
        byte[] text = new byte[length];
        return source.ReadAtLeast(text, length, throwOnEndOfStream: false) == length
            ? text
            : throw new CorruptionException(Path, s_magic.Length + start.Length, $"a header of {length} bytes", "the end of the object");
    }

    private T Parse<T>(byte[] text, Func<JsonElement, T> read)
    {
        try
        {
            using JsonDocument header = JsonDocument.Parse(text);
            return read(header.RootElement);
        }
        catch (Exception failure) when (PointJson.IsMalformed(failure))
        {
            throw new CorruptionException(Path, s_magic.Length + sizeof(int), "a header", failure.Message);
        }
    }

    /// <summary>Null if the object is not encrypted.</summary>
    private ObjectSeal? ReadSeal(JsonElement header)
    {
        int version = header.GetProperty("version").GetInt32();
        if (version <= ObjectSeal.Version)
            return version == ObjectSeal.Version ? ObjectSeal.Read(header) : null;

        // The number may be damaged. All versions end with the same digest.
        _verified.Finish();
        throw new UnreadableObjectException(Path, $"{Path} has version {version} of the archive's format. This program reads versions up to {ObjectSeal.Version}; use a later one.");
    }

    private IOException LacksKey(ArchiveKeys keys, ObjectSeal seal) => seal.IsIntact
        ? new UnreadableObjectException(Path, keys.Lack(Path, seal))
        : new CorruptionException(Path, s_magic.Length + sizeof(int), "the ID of a key", "one that does not match its checksum");
}
