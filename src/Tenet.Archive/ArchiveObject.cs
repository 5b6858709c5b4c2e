using System.Buffers.Binary;
using System.IO.Compression;
using System.Text.Json;
using Tenet.Foundation;
using Tenet.Foundation.Hashes;

namespace Tenet.Archive;

/// <summary>
/// The form that all objects share (docs/spec/archive.md, 3): a header in JSON, a compressed body, and the SHA-256 of everything before it.
/// </summary>
internal sealed class ArchiveObject : IDisposable
{
    /// <summary>The version of the format that is written, and the latest that can be read.</summary>
    public const int Version = 1;

    private const int DigestBytes = Sha256.Bytes;
    private const int HeaderBytesMax = 64 * 1024;
    private const int CopyBytes = 1 << 20;

    /// <summary>At its fastest, Brotli compresses each write by itself. Small entries must be collected, or they would not shrink.</summary>
    private const int BlockBytes = 64 * 1024;

    private static readonly byte[] s_magic = "tenetarc"u8.ToArray();

    private readonly VerifiedStream _verified;
    private readonly string _name;

    private ArchiveObject(VerifiedStream verified, string name, ArchiveLink? previous)
    {
        _verified = verified;
        _name = name;
        Previous = previous;
        Body = new BufferedStream(new BrotliStream(verified, CompressionMode.Decompress, leaveOpen: true), BlockBytes);
    }

    /// <summary>The object that this one continues; null for the first.</summary>
    public ArchiveLink? Previous { get; }

    /// <summary>The body. What it says is certain only after <see cref="ReadToEnd"/>.</summary>
    public Stream Body { get; }

    /// <summary>Writes an object.</summary>
    /// <returns>The link for the object that continues this one.</returns>
    public static ArchiveLink Write(IArchiveStore store, ObjectName name, ArchiveLink? previous, Action<Stream> body, CancellationToken cancellation)
    {
        string digest = "";
        store.Write(
            name.ToString(),
            target =>
            {
                using DigestingStream digesting = new(target);
                WriteHeader(digesting, previous);
                using (BufferedStream compressed = new(new BrotliStream(digesting, CompressionLevel.Fastest, leaveOpen: true), BlockBytes))
                    body(compressed);
                byte[] hash = digesting.Digest();
                target.Write(hash);
                digest = Convert.ToHexStringLower(hash);
            },
            cancellation);
        return new ArchiveLink(name.ToString(), digest);
    }

    /// <exception cref="CorruptionException">It is not an object of an archive.</exception>
    /// <exception cref="IOException">The store does not answer, or the object was written by a later version.</exception>
    public static ArchiveObject Open(IArchiveStore store, ObjectName name, CancellationToken cancellation)
    {
        string path = $"{store.Place.TrimEnd('/')}/{name}";
        VerifiedStream verified = new(store.Read(name.ToString(), cancellation), DigestBytes, path);
        try
        {
            return new ArchiveObject(verified, path, ReadHeader(verified, path));
        }
        catch
        {
            verified.Dispose();
            throw;
        }
    }

    /// <summary>Reads what is left and compares the digest.</summary>
    /// <returns>The link with which the next object names this one.</returns>
    /// <exception cref="CorruptionException">The object has changed since it was written.</exception>
    public ArchiveLink ReadToEnd(ObjectName name) => CopyTo(Stream.Null, name);

    /// <summary>Copies what is left of the body and compares the digest.</summary>
    /// <returns>The link with which the next object names this one.</returns>
    /// <exception cref="CorruptionException">The object has changed since it was written.</exception>
    public ArchiveLink CopyTo(Stream target, ObjectName name)
    {
        try
        {
            Body.CopyTo(target, CopyBytes);
        }
        catch (Exception failure) when (failure is InvalidOperationException or InvalidDataException)
        {
            throw new CorruptionException(_name, _verified.Offset, "compressed data", failure.Message);
        }

        return new ArchiveLink(name.ToString(), _verified.Finish());
    }

    public void Dispose()
    {
        Body.Dispose();
        _verified.Dispose();
    }

    private static void WriteHeader(Stream target, ArchiveLink? previous)
    {
        using MemoryStream text = new();
        using (Utf8JsonWriter json = new(text))
        {
            json.WriteStartObject();
            json.WriteNumber("version", Version);
            if (previous is not null)
            {
                json.WriteString("previous", previous.Name);
                json.WriteString("sha256", previous.Digest);
            }

            json.WriteEndObject();
        }

        target.Write(s_magic);
        Span<byte> length = stackalloc byte[sizeof(int)];
        BinaryPrimitives.WriteInt32LittleEndian(length, (int)text.Length);
        target.Write(length);
        target.Write(text.GetBuffer().AsSpan(0, (int)text.Length));
    }

    private static ArchiveLink? ReadHeader(VerifiedStream source, string path)
    {
        byte[] start = new byte[s_magic.Length + sizeof(int)];
        if (source.ReadAtLeast(start, start.Length, throwOnEndOfStream: false) < start.Length || !start.AsSpan(0, s_magic.Length).SequenceEqual(s_magic))
            throw new CorruptionException(path, 0, "an object of an archive", "something else");
        int length = BinaryPrimitives.ReadInt32LittleEndian(start.AsSpan(s_magic.Length));
        if (length is < 0 or > HeaderBytesMax)
            throw new CorruptionException(path, s_magic.Length, "the length of a header", $"{length}");
        byte[] text = new byte[length];
        if (source.ReadAtLeast(text, length, throwOnEndOfStream: false) < length)
            throw new CorruptionException(path, start.Length, $"a header of {length} bytes", "the end of the object");
        try
        {
            using JsonDocument header = JsonDocument.Parse(text);
            int version = header.RootElement.GetProperty("version").GetInt32();
            if (version > Version)
            {
                // The number may be damaged. All versions end with the same digest.
                source.Finish();
                throw new IOException($"{path} has version {version} of the archive's format. This program reads versions up to {Version}; use a later one.");
            }

            return header.RootElement.TryGetProperty("previous", out JsonElement previous)
                ? new ArchiveLink(previous.GetString()!, header.RootElement.GetProperty("sha256").GetString()!)
                : null;
        }
        catch (Exception failure) when (failure is JsonException or KeyNotFoundException or InvalidOperationException or FormatException)
        {
            throw new CorruptionException(path, start.Length, "a header", failure.Message);
        }
    }
}
