using System.Runtime.InteropServices;
using Tenet.Bench.Kubernetes;

namespace Tenet.Bench.Fleet;

/// <summary>
/// The agents' side of TLS, on sockets that do not block. It neither resumes sessions nor checks the server's chain. <c>SslStream</c> always builds
/// that chain, and the driver would take more of the processors than the server.
/// </summary>
internal sealed partial class OpenSsl : IDisposable
{
    private const string Library = "libssl.so.3";
    private const int Pem = 1, WantsRead = 2, WantsWrite = 3, SetMode = 33, SetReadAhead = 41, SetGroups = 92, NoAutoChain = 8, ReleaseBuffers = 16;

    private readonly nint _context = NewContext(ClientMethod());

    public OpenSsl(Certificates files)
    {
        if (UseCertificate(_context, files.CertFile, Pem) != 1 || UseKey(_context, files.KeyFile, Pem) != 1)
            throw new InvalidOperationException($"OpenSSL cannot read {files.CertFile} or its key");
        _ = SetProtocols(_context, "\u0002h2"u8, 3);
        _ = Control(_context, SetMode, NoAutoChain | ReleaseBuffers, null);
        _ = Control(_context, SetReadAhead, 1, null);

        // The order of Go. A machine's own configuration may put a far more expensive group first.
        _ = Control(_context, SetGroups, 0, "X25519:P-256:P-384");
    }

    /// <summary>Goes on with the handshake. Returns 1 when it is done, 0 while it waits, and -1 if it failed.</summary>
    public static int Handshake(nint session) => Outcome(session, Connect(session));

    /// <summary>Returns the bytes that were read, 0 if none has arrived, and -1 at the connection's end.</summary>
    public static int Receive(nint session, Span<byte> bytes) => Outcome(session, Read(session, bytes, bytes.Length));

    /// <summary>Returns false unless the socket took everything.</summary>
    public static bool Send(nint session, ReadOnlySpan<byte> bytes) => bytes.IsEmpty || Outcome(session, Write(session, bytes, bytes.Length)) > 0;

    [LibraryImport(Library, EntryPoint = "SSL_free")]
    public static partial void Close(nint session);

    public nint Open(int descriptor)
    {
        nint session = NewSession(_context);
        _ = SetDescriptor(session, descriptor);
        return session;
    }

    public void Dispose() => FreeContext(_context);

    private static int Outcome(nint session, int result)
    {
        if (result > 0)
            return result;
        if (Error(session, result) is WantsRead or WantsWrite)
            return 0;
        ClearErrors();
        return -1;
    }

    [LibraryImport(Library, EntryPoint = "TLS_client_method")]
    private static partial nint ClientMethod();

    [LibraryImport(Library, EntryPoint = "SSL_CTX_new")]
    private static partial nint NewContext(nint method);

    [LibraryImport(Library, EntryPoint = "SSL_CTX_free")]
    private static partial void FreeContext(nint context);

    [LibraryImport(Library, EntryPoint = "SSL_CTX_use_certificate_file", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int UseCertificate(nint context, string file, int format);

    [LibraryImport(Library, EntryPoint = "SSL_CTX_use_PrivateKey_file", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int UseKey(nint context, string file, int format);

    [LibraryImport(Library, EntryPoint = "SSL_CTX_set_alpn_protos")]
    private static partial int SetProtocols(nint context, ReadOnlySpan<byte> names, int length);

    [LibraryImport(Library, EntryPoint = "SSL_CTX_ctrl", StringMarshalling = StringMarshalling.Utf8)]
    private static partial nint Control(nint context, int command, nint number, string? text);

    [LibraryImport(Library, EntryPoint = "SSL_new")]
    private static partial nint NewSession(nint context);

    [LibraryImport(Library, EntryPoint = "SSL_set_fd")]
    private static partial int SetDescriptor(nint session, int descriptor);

    [LibraryImport(Library, EntryPoint = "SSL_connect")]
    private static partial int Connect(nint session);

    [LibraryImport(Library, EntryPoint = "SSL_read")]
    private static partial int Read(nint session, Span<byte> bytes, int length);

    [LibraryImport(Library, EntryPoint = "SSL_write")]
    private static partial int Write(nint session, ReadOnlySpan<byte> bytes, int length);

    [LibraryImport(Library, EntryPoint = "SSL_get_error")]
    private static partial int Error(nint session, int result);

    [LibraryImport("libcrypto.so.3", EntryPoint = "ERR_clear_error")]
    private static partial void ClearErrors();
}
