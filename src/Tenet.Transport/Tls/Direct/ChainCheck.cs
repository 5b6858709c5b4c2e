using System.Runtime.InteropServices;
using static Tenet.Transport.Tls.Direct.LibSsl;

namespace Tenet.Transport.Tls.Direct;

/// <summary>What a refused client is told. The numbers are X509_V_* of x509_vfy.h, from which OpenSSL chooses the alert.</summary>
internal enum CertificateAlert
{
    None = 0,
    Expired = 10,
    Revoked = 23,
}

/// <summary>
/// Takes the place of OpenSSL's verification of a client's chain, because an alert can be sent only during the handshake. OpenSSL checks afterwards that
/// the client has its certificate's key.
/// </summary>
internal static unsafe class ChainCheck
{
    [ThreadStatic]
    private static Func<List<byte[]>, CertificateAlert>? t_check;

    /// <summary>Continues a handshake. The check gets the client's certificate, followed by those that came with it.</summary>
    public static int Accept(SafeHandle ssl, Func<List<byte[]>, CertificateAlert> check)
    {
        t_check = check;
        try
        {
            return SSL_accept(ssl);
        }
        finally
        {
            t_check = null;
        }
    }

    [UnmanagedCallersOnly]
    public static int Run(nint store, nint state)
    {
        try
        {
            nint chain = X509_STORE_CTX_get0_untrusted(store);
            CertificateAlert alert = t_check!([.. Enumerable.Range(0, OPENSSL_sk_num(chain)).Select(i => Encode(OPENSSL_sk_value(chain, i)))]);

            // A wrong signature leaves an error on this thread, which would count as the handshake's.
            ERR_clear_error();
            X509_STORE_CTX_set_error(store, (int)alert);
            return alert == CertificateAlert.None ? 1 : 0;
        }
        catch (Exception)
        {
            // No exception may leave a callback. The handshake fails.
            return 0;
        }
    }

    private static byte[] Encode(nint certificate)
    {
        int length = i2d_X509(certificate, null);
        Require(length > 0);
        byte[] encoded = new byte[length];
        fixed (byte* start = encoded)
        {
            byte* next = start;
            Require(i2d_X509(certificate, &next) == length);
        }

        return encoded;
    }
}
