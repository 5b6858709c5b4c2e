using System.Security.Cryptography;
using Tenet.Foundation.Certificates;

namespace Tenet.Foundation.Hashes;

/// <summary>The SHA-256 of a snapshot or an archive's object. It uses OpenSSL where that is installed, which is several times faster.</summary>
internal sealed class FileDigest : IDisposable
{
#pragma warning disable RS0030 // Used only where OpenSSL is installed.
    private readonly IncrementalHash? _system = OpenSsl.IsMissing ? null : IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private Sha256 _own = new();

    public void Append(ReadOnlySpan<byte> data)
    {
        if (_system is null)
            _own.Append(data);
        else
            _system.AppendData(data);
    }

    /// <summary>Gets the digest, and begins the next one.</summary>
    public byte[] Finish()
    {
        if (_system is not null)
            return _system.GetHashAndReset();
        byte[] digest = _own.Finish();
        _own = new Sha256();
        return digest;
    }

    public void Dispose() => _system?.Dispose();
#pragma warning restore RS0030
}
