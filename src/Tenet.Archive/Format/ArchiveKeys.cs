using System.Security.Cryptography;
using System.Text;
using Tenet.Foundation.Certificates;
using Tenet.Foundation.Files;

namespace Tenet.Archive;

#pragma warning disable RS0030 // There are keys only if OpenSSL is installed: Read checks that.

/// <summary>The keys of an archive (docs/spec/archive.md, 3). The first one encrypts, and all of them decrypt.</summary>
internal sealed class ArchiveKeys
{
    private const int KeyBytes = 32;
    private const int IdBytes = 8;
    private const int FileBytesMax = 64 * 1024;
    private const string HowToMake = "make one with: openssl rand -base64 32";

    private readonly List<(string Id, byte[] Key)> _keys;

    private ArchiveKeys(IEnumerable<byte[]> keys) =>
        _keys = [.. keys.Select(static key => (Convert.ToHexStringLower(HKDF.DeriveKey(HashAlgorithmName.SHA256, key, IdBytes, [], "tenet archive key id"u8.ToArray())), key))];

    /// <summary>No keys: objects are written in the clear.</summary>
    public static ArchiveKeys None { get; } = new([]);

    /// <summary>The ID of the key that encrypts; null if there is none.</summary>
    public string? CurrentId => _keys.Count == 0 ? null : _keys[0].Id;

    public IEnumerable<string> Ids => _keys.Select(static each => each.Id);

    public bool Has(string id) => _keys.Exists(each => each.Id == id);

    /// <summary>Reads a file with a key on each line, in base64 or in hexadecimal digits. A null or empty path gives <see cref="None"/>.</summary>
    /// <exception cref="IOException">The file cannot be read, or a line is no key. The message never quotes the file.</exception>
    public static ArchiveKeys Read(IFileSystem files, string? path)
    {
        if (string.IsNullOrEmpty(path))
            return None;
        OpenSsl.Require("an encrypted archive");
        using StreamReader text = new(new MemoryStream(Content(files, path)), Encoding.UTF8, detectEncodingFromByteOrderMarks: true);
        List<byte[]> keys = [];
        for (int number = 1; text.ReadLine() is { } line; number++)
        {
            if (line.Split('#')[0].Trim() is { Length: > 0 } word)
                keys.Add(Decode(word) ?? throw new IOException($"line {number} of the key file {path} is not a key of 32 bytes in base64 or hexadecimal digits; {HowToMake}"));
        }

        return keys.Count > 0 ? new ArchiveKeys(keys) : throw new IOException($"the key file {path} has no key; {HowToMake}");
    }

    /// <summary>The seal for a new object; null if there is no key.</summary>
    public ObjectSeal? NewSeal() => CurrentId is { } id ? new ObjectSeal(id, RandomNumberGenerator.GetBytes(KeyBytes), ObjectSeal.CrcOf(id)) : null;

    /// <summary>The cipher of one object; null if its key is not here. It depends on name and header, so neither can be changed unnoticed.</summary>
    public AesGcm? CipherOf(ObjectSeal seal, string name, ReadOnlySpan<byte> header)
    {
        if (_keys.Find(each => each.Id == seal.KeyId).Key is not { } key)
            return null;
        byte[] context = SHA256.HashData([.. Encoding.UTF8.GetBytes(name), 0, .. header]);
        return new AesGcm(HKDF.DeriveKey(HashAlgorithmName.SHA256, key, KeyBytes, seal.Salt, context), SealedChunks.TagBytes);
    }

    /// <summary>Says what to do about an object whose key is not here.</summary>
    public string Lack(string path, ObjectSeal seal) => _keys.Count == 0
        ? $"{path} is encrypted with the key {seal.KeyId}: give the file with that key as --backup-key-file"
        : $"wrong key: {path} is encrypted with the key {seal.KeyId}, and --backup-key-file has only {string.Join(", ", _keys.Select(static each => each.Id))}. Add that key to the file";

    private static byte[] Content(IFileSystem files, string path)
    {
        try
        {
            using IFile file = files.Open(path, FileOpenMode.Existing, FileAccess.Read);
            byte[] content = new byte[FileBytesMax + 1];
            int length = file.Read(content, 0);
            return length <= FileBytesMax ? content[..length] : throw new IOException("it is too large to be one");
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or NotSupportedException)
        {
            throw new IOException($"cannot read the key file {path}: {failure.Message}", failure);
        }
    }

    private static byte[]? Decode(string word)
    {
        if (word.Length == 2 * KeyBytes && word.All(char.IsAsciiHexDigit))
            return Convert.FromHexString(word);
        byte[] key = new byte[KeyBytes];
        return Convert.TryFromBase64String(word, key, out int length) && length == KeyBytes ? key : null;
    }
}
