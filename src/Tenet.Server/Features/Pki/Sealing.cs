using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Tenet.Archive;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Server.Features.Pki;

#pragma warning disable RS0030 // There are keys only if OpenSSL is installed.

/// <summary>Encrypts the secrets of the cluster's record as the archive encrypts an object. So a snapshot alone gives none of them away.</summary>
internal static class Sealing
{
    /// <summary>No object of an archive has this name.</summary>
    private const string Purpose = "cluster record";

    /// <summary>Each secret has a key of its own, from a random salt.</summary>
    private static readonly byte[] Nonce = new byte[12];

    public static Sealed Seal(this ArchiveKeys keys, string secret)
    {
        ObjectSeal seal = keys.NewSeal()!;
        using AesGcm cipher = keys.CipherOf(seal, Purpose, [])!;
        byte[] content = Encoding.UTF8.GetBytes(secret);
        byte[] tag = new byte[SealedChunks.TagBytes];
        cipher.Encrypt(Nonce, content, content, tag);
        return new Sealed { KeyId = seal.KeyId, Salt = ByteString.CopyFrom(seal.Salt), Content = ByteString.CopyFrom(content), Tag = ByteString.CopyFrom(tag) };
    }

    /// <exception cref="CryptographicException">The key is missing, or the secret is damaged.</exception>
    public static string Open(this ArchiveKeys keys, Sealed secret)
    {
        using AesGcm cipher = keys.CipherOf(new ObjectSeal(secret.KeyId, secret.Salt.ToByteArray(), ObjectSeal.CrcOf(secret.KeyId)), Purpose, [])
            ?? throw new CryptographicException($"the cluster's secrets are encrypted with the key {secret.KeyId}: add it to this machine's backup.keys");
        byte[] content = new byte[secret.Content.Length];
        cipher.Decrypt(Nonce, secret.Content.Span, secret.Tag.Span, content);
        return Encoding.UTF8.GetString(content);
    }
}
