using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using System.Security.Cryptography;

namespace Tenet.Transport.Tls.Direct;

/// <summary>Functions of OpenSSL 3. Those of libcrypto are found through libssl, which loads it. C's <c>long</c> is <c>nint</c> on Linux.</summary>
internal static unsafe partial class LibSsl
{
    private const string Library = "libssl.so.3";
    private const int MajorVersionShift = 28;
    private const int ErrorBytesMax = 256;

    /// <summary>True if the runtime uses this library too, so that its keys and certificates are valid here. Ask only if some OpenSSL is installed.</summary>
    [SupportedOSPlatformGuard("linux")]
    public static bool IsUsable => OperatingSystem.IsLinux() && IsLoadedAs(SafeEvpPKeyHandle.OpenSslVersion);

    /// <exception cref="IOException">The call has failed.</exception>
    public static void Require(bool hasSucceeded)
    {
        if (!hasSucceeded)
            throw Failure();
    }

    /// <summary>Takes this thread's last error. None stays behind, because the runtime shares the queue.</summary>
    public static IOException Failure()
    {
        byte* text = stackalloc byte[ErrorBytesMax];
        ERR_error_string_n(ERR_peek_last_error(), text, ErrorBytesMax);
        ERR_clear_error();
        return new IOException($"tls: {Marshal.PtrToStringUTF8((nint)text)}");
    }

    [LibraryImport(Library)]
    private static partial nuint OpenSSL_version_num();

    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    public static partial nint OPENSSL_cipher_name(string standardName);

    [LibraryImport(Library)]
    public static partial int OPENSSL_sk_num(nint stack);

    [LibraryImport(Library)]
    public static partial nint OPENSSL_sk_value(nint stack, int index);

    [LibraryImport(Library)]
    public static partial int i2d_X509(nint certificate, byte** target);

    [LibraryImport(Library)]
    public static partial void ERR_clear_error();

    [LibraryImport(Library)]
    private static partial nuint ERR_peek_last_error();

    [LibraryImport(Library)]
    private static partial void ERR_error_string_n(nuint error, byte* text, nuint length);

    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    public static partial nint BIO_meth_new(int type, string name);

    [LibraryImport(Library)]
    public static partial int BIO_meth_set_read(nint method, delegate* unmanaged<nint, byte*, int, int> read);

    [LibraryImport(Library)]
    public static partial int BIO_meth_set_write(nint method, delegate* unmanaged<nint, byte*, int, int> write);

    [LibraryImport(Library)]
    public static partial int BIO_meth_set_ctrl(nint method, delegate* unmanaged<nint, int, nint, nint, nint> control);

    [LibraryImport(Library)]
    public static partial nint BIO_new(nint method);

    [LibraryImport(Library)]
    public static partial void BIO_set_init(nint bio, int isReady);

    [LibraryImport(Library)]
    public static partial void BIO_set_flags(nint bio, int flags);

    [LibraryImport(Library)]
    public static partial void BIO_clear_flags(nint bio, int flags);

    [LibraryImport(Library)]
    public static partial nint TLS_server_method();

    [LibraryImport(Library)]
    public static partial nint SSL_CTX_new(nint method);

    [LibraryImport(Library)]
    public static partial void SSL_CTX_free(nint context);

    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int SSL_CTX_config(nint context, string section);

    [LibraryImport(Library)]
    public static partial nint SSL_CTX_ctrl(nint context, int command, nint number, nint pointer);

    [LibraryImport(Library)]
    public static partial ulong SSL_CTX_set_options(nint context, ulong options);

    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int SSL_CTX_set_cipher_list(nint context, string names);

    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int SSL_CTX_set_ciphersuites(nint context, string names);

    [LibraryImport(Library)]
    public static partial int SSL_CTX_set_num_tickets(nint context, nuint count);

    [LibraryImport(Library)]
    public static partial int SSL_CTX_use_certificate(nint context, nint certificate);

    [LibraryImport(Library)]
    public static partial int SSL_CTX_use_PrivateKey(nint context, SafeHandle key);

    [LibraryImport(Library)]
    public static partial int SSL_CTX_add_client_CA(nint context, nint certificate);

    [LibraryImport(Library)]
    public static partial void SSL_CTX_set_verify(nint context, int mode, nint callback);

    [LibraryImport(Library)]
    public static partial void SSL_CTX_set_cert_verify_callback(nint context, delegate* unmanaged<nint, nint, int> verify, nint state);

    [LibraryImport(Library)]
    public static partial void SSL_CTX_set_alpn_select_cb(nint context, delegate* unmanaged<nint, byte**, byte*, byte*, uint, nint, int> select, nint state);

    [LibraryImport(Library)]
    public static partial nint SSL_new(SafeHandle context);

    [LibraryImport(Library)]
    public static partial void SSL_free(nint ssl);

    [LibraryImport(Library)]
    public static partial void SSL_set_bio(SafeHandle ssl, nint input, nint output);

    [LibraryImport(Library)]
    public static partial int SSL_accept(SafeHandle ssl);

    [LibraryImport(Library)]
    public static partial int SSL_read(SafeHandle ssl, Span<byte> target, int length);

    [LibraryImport(Library)]
    public static partial int SSL_write(SafeHandle ssl, ReadOnlySpan<byte> data, int length);

    [LibraryImport(Library)]
    public static partial int SSL_shutdown(SafeHandle ssl);

    [LibraryImport(Library)]
    public static partial int SSL_pending(SafeHandle ssl);

    [LibraryImport(Library)]
    public static partial int SSL_get_error(SafeHandle ssl, int result);

    [LibraryImport(Library)]
    public static partial nint SSL_get_servername(SafeHandle ssl, int type);

    [LibraryImport(Library)]
    public static partial void SSL_get0_alpn_selected(SafeHandle ssl, out byte* name, out int length);

    [LibraryImport(Library)]
    public static partial nint X509_STORE_CTX_get0_untrusted(nint store);

    [LibraryImport(Library)]
    public static partial void X509_STORE_CTX_set_error(nint store, int error);

    private static bool IsLoadedAs(long version) => version >> MajorVersionShift == 3 && NativeLibrary.TryLoad(Library, out _) && (long)OpenSSL_version_num() == version;
}
