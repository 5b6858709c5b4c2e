using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Tenet.Ctl.Files;
using Tenet.Foundation.Files;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Ctl.Pki;

/// <summary>The directory with a user's key, certificate and CA. The files have the names of a Kubernetes TLS Secret.</summary>
internal sealed class ClientFiles(string directory) : IDisposable
{
    private readonly ECDsa _key = ECDsa.Create(ECCurve.NamedCurves.nistP256);

    public string Ca => Path.Combine(directory, "ca.crt");

    public string Certificate => Path.Combine(directory, "tls.crt");

    public string Key => Path.Combine(directory, "tls.key");

    /// <summary>Gets the public key. An existing key stays, so a running client never reads a key and a certificate that do not fit.</summary>
    /// <exception cref="IOException">The directory has files that are not this user's.</exception>
    public byte[] PublicKeyOf(string user)
    {
        try
        {
            if (File.Exists(Key))
                _key.ImportFromPem(File.ReadAllText(Key));
            using X509Certificate2? earlier = File.Exists(Certificate) ? X509Certificate2.CreateFromPem(File.ReadAllText(Certificate)) : null;
            if (earlier is null ? !File.Exists(Ca) : earlier.GetNameInfo(X509NameType.SimpleName, forIssuer: false) == user)
                return _key.ExportSubjectPublicKeyInfo();
        }
        catch (Exception failure) when (failure is ArgumentException or CryptographicException)
        {
            // Files of another kind are refused as those of another user are.
        }

        throw new IOException($"{directory} has certificates or keys that are not this user's: give another --output");
    }

    /// <returns>When the certificate expires.</returns>
    public DateTimeOffset Write(IssueResponse issued)
    {
        DurableDirectory.Create(OsFileSystem.Instance, Path.GetFullPath(directory));
        if (!File.Exists(Key))
            Replace(Key, _key.ExportPkcs8PrivateKeyPem() + "\n", FilePermissions.Private);

        // These two are no secrets. A client that was given the directory and the key can go on reading them.
        const UnixFileMode Readable = FilePermissions.Private | UnixFileMode.GroupRead | UnixFileMode.OtherRead;
        Replace(Certificate, issued.Certificate, Readable);
        Replace(Ca, issued.Ca, Readable);
        using X509Certificate2 certificate = X509Certificate2.CreateFromPem(issued.Certificate);
        return certificate.NotAfter.ToUniversalTime();
    }

    public void Dispose() => _key.Dispose();

    private static void Replace(string path, string text, UnixFileMode mode)
    {
        using PrivateFile file = new(path);
        file.Stream.Write(Encoding.ASCII.GetBytes(text));
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(file.Stream.SafeFileHandle, mode);
        file.Commit();
    }
}
