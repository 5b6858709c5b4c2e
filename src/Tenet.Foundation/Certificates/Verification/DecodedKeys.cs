using System.Security.Cryptography;

namespace Tenet.Foundation.Certificates.Verification;

/// <summary>
/// Keeps the public keys of some recent issuers, because OpenSSL 3.0 decodes a key much more slowly than it checks a signature. A key is found only by
/// its exact bytes, and being here gives it no trust. Any thread.
/// </summary>
internal static class DecodedKeys
{
    private const int KeptMax = 256;

    private static readonly Key?[] Kept = new Key?[KeptMax];

    /// <summary>Gets an RSA or ECDSA key, which no other thread uses until it is disposed.</summary>
    /// <exception cref="CryptographicException">The key is malformed.</exception>
    public static Key Borrow(CertificateKey key)
    {
        HashCode hash = default;
        hash.AddBytes(key.Raw.Span);
        int slot = hash.ToHashCode() & (KeptMax - 1);
        Key? kept = Interlocked.Exchange(ref Kept[slot], null);
        if (kept is not null && key.Raw.Span.SequenceEqual(kept.Raw))
            return kept;
        kept?.Algorithm.Dispose();
        AsymmetricAlgorithm algorithm = key.Kind == KeyKind.Rsa ? RSA.Create() : ECDsa.Create();
        algorithm.ImportSubjectPublicKeyInfo(key.Raw.Span, out _);
        return new Key(slot, key.Raw.ToArray(), algorithm);
    }

    /// <summary>A borrowed key.</summary>
    public sealed class Key(int slot, byte[] raw, AsymmetricAlgorithm algorithm) : IDisposable
    {
        public byte[] Raw => raw;

        public AsymmetricAlgorithm Algorithm => algorithm;

        /// <summary>Gives it back.</summary>
        public void Dispose() => Interlocked.Exchange(ref Kept[slot], this)?.Algorithm.Dispose();
    }
}
