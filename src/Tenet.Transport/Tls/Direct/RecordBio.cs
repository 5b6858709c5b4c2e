using System.Runtime.InteropServices;
using static Tenet.Transport.Tls.Direct.LibSsl;

namespace Tenet.Transport.Tls.Direct;

/// <summary>
/// The input and output (<c>BIO</c>) of OpenSSL: the buffers that the calling thread lends for one call. OpenSSL's memory BIOs would keep the size of
/// the largest message until the connection ends. No exception may leave a callback.
/// </summary>
internal static unsafe class RecordBio
{
    // BIO_* of bio.h.
    private const int SourceAndSink = 0x400;
    private const int Flush = 11;
    private const int RetryRead = 0x01 | 0x08;

    private const int Failed = -1;

    private static readonly nint Method = CreateMethod();

    [ThreadStatic]
    private static (ReceivedRecords? Input, UnsentRecords? Output) t_lent;

    public static nint Create()
    {
        nint bio = BIO_new(Method);
        Require(bio != 0);
        BIO_set_init(bio, 1);
        return bio;
    }

    /// <summary>Prepares a call of OpenSSL on this thread.</summary>
    public static Loan Lend(ReceivedRecords? input, UnsentRecords? output)
    {
        // SSL_get_error would take an older error of this thread for that of the call.
        ERR_clear_error();
        t_lent = (input, output);
        return default;
    }

    private static nint CreateMethod()
    {
        nint method = BIO_meth_new(SourceAndSink, "tenet");
        Require(method != 0);
        Require(BIO_meth_set_read(method, &Read) == 1);
        Require(BIO_meth_set_write(method, &Write) == 1);
        Require(BIO_meth_set_ctrl(method, &Control) == 1);
        return method;
    }

    [UnmanagedCallersOnly]
    private static int Read(nint bio, byte* target, int length)
    {
        if (t_lent.Input is not { HasWhole: true } input)
        {
            BIO_set_flags(bio, RetryRead);
            return Failed;
        }

        try
        {
            return input.Take(new Span<byte>(target, length));
        }
        catch (OutOfMemoryException)
        {
            return Fail(bio);
        }
    }

    [UnmanagedCallersOnly]
    private static int Write(nint bio, byte* data, int length)
    {
        if (t_lent.Output is not { } output)
            return Fail(bio);
        try
        {
            output.Add(new ReadOnlySpan<byte>(data, length));
            return length;
        }
        catch (OutOfMemoryException)
        {
            return Fail(bio);
        }
    }

    [UnmanagedCallersOnly]
    private static nint Control(nint bio, int command, nint number, nint pointer) => command == Flush ? 1 : 0;

    private static int Fail(nint bio)
    {
        BIO_clear_flags(bio, RetryRead);
        return Failed;
    }

    /// <summary>Takes the buffers back.</summary>
    public readonly struct Loan : IDisposable
    {
        public void Dispose() => t_lent = default;
    }
}
