using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.IdentityModel.Tokens;
using Org.BouncyCastle.Math.EC.Rfc8032;

namespace Tenet.Server.Auth;

/// <summary>An Ed25519 (EdDSA) key for signing and verifying tokens. .NET has no such key type.</summary>
internal sealed class EdwardsKey : SecurityKey
{
    private const string Oid = "1.3.101.112";

    private readonly byte[]? _signer;
    private readonly byte[] _verifier;

    public EdwardsKey(byte[]? signer, byte[] verifier)
    {
        _signer = signer;
        _verifier = verifier;
        CryptoProviderFactory = new CryptoProviderFactory { CustomCryptoProvider = new Provider() };
    }

    /// <summary>The method's name in a token's header.</summary>
    public static string Method => "EdDSA";

    public override int KeySize => 8 * Ed25519.PublicKeySize;

    /// <summary>
    /// Reads the key from a PKCS #8 structure (RFC 8410, section 7). The library's own readers support every algorithm, so a native build would have to
    /// include them all.
    /// </summary>
    /// <exception cref="CryptographicException">It is not an Ed25519 key.</exception>
    public static byte[] ReadPrivate(byte[] structure)
    {
        try
        {
            AsnReader fields = new AsnReader(structure, AsnEncodingRules.DER).ReadSequence();
            fields.ReadInteger();
            string algorithm = fields.ReadSequence().ReadObjectIdentifier();
            byte[] key = new AsnReader(fields.ReadOctetString(), AsnEncodingRules.DER).ReadOctetString();
            return Checked(algorithm, key, Ed25519.SecretKeySize);
        }
        catch (AsnContentException problem)
        {
            throw new CryptographicException(problem.Message, problem);
        }
    }

    /// <summary>Reads the key from a SubjectPublicKeyInfo structure, as used in certificates.</summary>
    /// <exception cref="CryptographicException">It is not an Ed25519 key.</exception>
    public static byte[] ReadPublic(byte[] structure)
    {
        PublicKey key = PublicKey.CreateFromSubjectPublicKeyInfo(structure, out _);
        return Checked(key.Oid.Value, key.EncodedKeyValue.RawData, Ed25519.PublicKeySize);
    }

    /// <summary>The public key of a private one.</summary>
    public static byte[] PublicOf(byte[] signer)
    {
        byte[] verifier = new byte[Ed25519.PublicKeySize];
        Ed25519.GeneratePublicKey(signer, 0, verifier, 0);
        return verifier;
    }

    private static byte[] Checked(string? algorithm, byte[] key, int length) =>
        algorithm == Oid && key.Length == length ? key : throw new CryptographicException("not a key of Ed25519");

    private byte[] Sign(ReadOnlySpan<byte> input)
    {
        if (_signer is null)
            throw new InvalidOperationException("the key verifies only");
        byte[] message = input.ToArray();
        byte[] signature = new byte[Ed25519.SignatureSize];
        Ed25519.Sign(_signer, 0, message, 0, message.Length, signature, 0);
        return signature;
    }

    private bool Verify(byte[] input, int offset, int length, ReadOnlySpan<byte> signature) =>
        signature.Length == Ed25519.SignatureSize && Ed25519.Verify(signature.ToArray(), 0, _verifier, 0, input, offset, length);

    private sealed class Provider : ICryptoProvider
    {
        public bool IsSupportedAlgorithm(string algorithm, params object[] args) => algorithm == Method && args is [EdwardsKey, ..];

        public object Create(string algorithm, params object[] args) => new Signatures((EdwardsKey)args[0]);

        public void Release(object cryptoInstance) => (cryptoInstance as IDisposable)?.Dispose();
    }

    private sealed class Signatures(EdwardsKey key) : SignatureProvider(key, Method)
    {
        public override byte[] Sign(byte[] input) => key.Sign(input);

        public override byte[] Sign(byte[] input, int offset, int count) => key.Sign(input.AsSpan(offset, count));

        public override bool Sign(ReadOnlySpan<byte> data, Span<byte> destination, out int bytesWritten)
        {
            byte[] signature = key.Sign(data);
            bytesWritten = signature.AsSpan().TryCopyTo(destination) ? signature.Length : 0;
            return bytesWritten > 0;
        }

        public override bool Verify(byte[] input, byte[] signature) => key.Verify(input, 0, input.Length, signature);

        public override bool Verify(byte[] input, int inputOffset, int inputLength, byte[] signature, int signatureOffset, int signatureLength) =>
            key.Verify(input, inputOffset, inputLength, signature.AsSpan(signatureOffset, signatureLength));

        protected override void Dispose(bool disposing)
        {
            // The key belongs to its creator.
        }
    }
}
