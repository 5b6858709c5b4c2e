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
        byte[] text = ReadHeaderText();
        Header = ParseHeader(text);
        if (Header.Seal is { } seal)
            _decrypted = new SealedChunks(keys.CipherOf(seal, name, text) ?? throw LacksKey(keys, seal), verified, path);
        Body = new BufferedStream(new BrotliStream(_decrypted ?? (Stream)verified, CompressionMode.Decompress, leaveOpen: true), BlockBytes);
    }

    /// <summary>The object in a message.</summary>
    public string Path { get; }

    /// <summary>The header. What it says is certain only after <see cref="Finish"/>.</summary>
    public ObjectHeader Header { get; }

    /// <summary>The body. What it says is certain only after <see cref="Finish"/>.</summary>
    public Stream Body { get; }

    /// <summary>The SHA-256 at the end of the object, after <see cref="Finish"/>.</summary>
    public string? Digest { get; private set; }

    public static void Write(Stream target, string name, ObjectHeader header, ArchiveKeys keys, Action<Stream> body)
    {
        ObjectSeal? seal = keys.NewSeal();
        byte[] text = (header with { Seal = seal }).ToJson();
        using DigestingStream digesting = new(target);
        Span<byte> length = stackalloc byte[sizeof(int)];
        BinaryPrimitives.WriteInt32LittleEndian(length, text.Length);
        digesting.Write([.. s_magic, .. length, .. text]);
        using SealedChunks? encrypted = seal is null ? null : new SealedChunks(keys.CipherOf(seal, name, text)!, digesting, name);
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

    private byte[] ReadHeaderText()
    {
        byte[] start = new byte[s_magic.Length + sizeof(int)];
        if (_verified.ReadAtLeast(start, start.Length, throwOnEndOfStream: false) < start.Length || !start.AsSpan(0, s_magic.Length).SequenceEqual(s_magic))
            throw new CorruptionException(Path, 0, "an object of an archive", "something else");
        int length = BinaryPrimitives.ReadInt32LittleEndian(start.AsSpan(s_magic.Length));
        if (length is < 0 or > HeaderBytesMax)
            throw new CorruptionException(Path, s_magic.Length, "the length of a header", $"{length}");
        byte[] text = new byte[length];
        return _verified.ReadAtLeast(text, length, throwOnEndOfStream: false) == length
            ? text
            : throw new CorruptionException(Path, start.Length, $"a header of {length} bytes", "the end of the object");
    }

    private ObjectHeader ParseHeader(byte[] text)
    {
        try
        {
            using JsonDocument header = JsonDocument.Parse(text);
            int version = header.RootElement.GetProperty("version").GetInt32();
            if (version <= ObjectHeader.EncryptedVersion)
                return ObjectHeader.Read(header.RootElement);

            // The number may be damaged. All versions end with the same digest.
            _verified.Finish();
            throw new UnreadableObjectException(
                Path, $"{Path} has version {version} of the archive's format. This program reads versions up to {ObjectHeader.EncryptedVersion}; use a later one.");
        }
        catch (Exception failure) when (PointJson.IsMalformed(failure))
        {
            throw new CorruptionException(Path, s_magic.Length + sizeof(int), "a header", failure.Message);
        }
    }

    private IOException LacksKey(ArchiveKeys keys, ObjectSeal seal) => seal.IsIntact
        ? new UnreadableObjectException(Path, keys.Lack(Path, seal))
        : new CorruptionException(Path, s_magic.Length + sizeof(int), "the ID of a key", "one that does not match its checksum");
}
