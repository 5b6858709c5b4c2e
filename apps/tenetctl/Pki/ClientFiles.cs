using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Tenet.Client.Connections;
using Tenet.Ctl.Files;
using Tenet.Foundation.Files;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Ctl.Pki;

/// <summary>The directory with a user's key, certificate, CA and connection file. The first three have the names of a Kubernetes TLS Secret.</summary>
internal sealed class ClientFiles(string directory) : IDisposable
{
    /// <summary>Certificates are no secrets. A client that was given the directory and the key can go on reading them.</summary>
    private const UnixFileMode Readable = FilePermissions.Private | UnixFileMode.GroupRead | UnixFileMode.OtherRead;

    private readonly ECDsa _key = ECDsa.Create(ECCurve.NamedCurves.nistP256);

    public string Ca => Path.Combine(directory, "ca.crt");

    public string Certificate => Path.Combine(directory, "tls.crt");

    public string Key => Path.Combine(directory, "tls.key");

    public string Connection => Path.Combine(directory, ConnectionFile.Name);

    /// <summary>Gets the public key. It is always new: a certificate is no secret, so it would make a lost key work again.</summary>
    /// <exception cref="IOException">The directory has files that are not this user's.</exception>
    public byte[] PublicKeyOf(string user)
    {
        try
        {
            using var former = ECDsa.Create();
            if (File.Exists(Key))
                former.ImportFromPem(File.ReadAllText(Key));
            using X509Certificate2? earlier = File.Exists(Certificate) ? X509Certificate2.CreateFromPem(File.ReadAllText(Certificate)) : null;
            if (earlier is null ? !File.Exists(Ca) && !HasForeignConnection() : earlier.GetNameInfo(X509NameType.SimpleName, forIssuer: false) == user)
                return _key.ExportSubjectPublicKeyInfo();
        }
        catch (Exception failure) when (failure is ArgumentException or CryptographicException or ConnectionFileException)
        {
            // Files of another kind are refused as those of another user are.
        }

        throw new IOException($"{directory} has certificates or keys that are not this user's: give another --output");
    }

    /// <returns>When the certificate expires.</returns>
    public DateTimeOffset Write(IssueResponse issued, IReadOnlyList<string> endpoints)
    {
        DurableDirectory.Create(OsFileSystem.ForOutput, Path.GetFullPath(directory));
        using PrivateFile keyFile = new(Key);
        using PrivateFile certificateFile = new(Certificate);
        using PrivateFile caFile = new(Ca);
        using PrivateFile connectionFile = new(Connection);
        ConnectionFile connection = new() { Endpoints = endpoints, CaCert = Path.GetFileName(Ca), Cert = Path.GetFileName(Certificate), Key = Path.GetFileName(Key) };
        Fill(keyFile, _key.ExportPkcs8PrivateKeyPem() + "\n", InheritAccess(keyFile));
        Fill(certificateFile, issued.Certificate, Readable);
        Fill(caFile, issued.Ca, Readable);
        Fill(connectionFile, Encoding.UTF8.GetString(connection.ToBytes()), Readable);

        // All are synced before the first is renamed, so a running client hardly ever reads a key and a certificate that do not fit.
        DurableFile.Finish(keyFile.Stream, certificateFile.Stream, caFile.Stream, connectionFile.Stream);
        using X509Certificate2 certificate = X509Certificate2.CreateFromPem(issued.Certificate);
        return certificate.NotAfter.ToUniversalTime();
    }

    public void Dispose() => _key.Dispose();

    private bool HasForeignConnection() => File.Exists(Connection) && ConnectionFile.ReadOne(Connection).Cert != Path.GetFullPath(Certificate);

    /// <summary>The client that could read the former key must be able to read this one.</summary>
    private UnixFileMode InheritAccess(PrivateFile key) =>
        OperatingSystem.IsLinux() && key.Stream.TryCopyOwner(Key) ? File.GetUnixFileMode(Key) : FilePermissions.Private;

    private static void Fill(PrivateFile file, string text, UnixFileMode mode)
    {
        file.Stream.Write(Encoding.UTF8.GetBytes(text));
        file.Stream.SetMode(mode);
    }
}
