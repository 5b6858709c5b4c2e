using System.Net.Security;
using System.Runtime.InteropServices;
using static Tenet.Transport.Tls.Direct.LibSsl;

namespace Tenet.Transport.Tls.Direct;

/// <summary>
/// The server's side of one connection in OpenSSL (<c>SSL</c>). It does no I/O. After the handshake, one reader and one writer may use it at the same
/// time, and any thread may dispose it. Each failure is an <see cref="IOException"/>, and is final.
/// </summary>
internal sealed unsafe class TlsEngine : SafeHandle
{
    // SSL_ERROR_* of ssl.h.
    private const int WantsInput = 2;
    private const int ClosedByPeer = 6;

    private const int HostName = 0;

    private readonly Lock _lock = new();

    /// <summary>What OpenSSL wants to send while it reads. That is always an alert: it answers a key update with the next write.</summary>
    private readonly UnsentRecords _alerts = new();
    private string? _failure;

    public TlsEngine(ServerContext context)
        : base(0, ownsHandle: true)
    {
        SetHandle(SSL_new(context));
        Require(!IsInvalid);
        nint bio = RecordBio.Create();
        SSL_set_bio(this, bio, bio);
    }

    public override bool IsInvalid => handle == 0;

    /// <summary>True if the last <see cref="Decrypt"/> had no space for all of a record.</summary>
    public bool HasRest { get; private set; }

    public bool HasFailed => _failure is not null;

    /// <summary>True if the client has said that no more data follows.</summary>
    public bool IsAtEnd { get; private set; }

    /// <summary>Continues the handshake. If it fails, the output has the alert for the client.</summary>
    /// <returns>True if it is complete; false if it needs more input.</returns>
    public bool Accept(ReceivedRecords input, UnsentRecords output, Func<List<byte[]>, CertificateAlert> check)
    {
        using RecordBio.Loan loan = Begin(input, output);
        int result = ChainCheck.Accept(this, check);
        return result == 1 || SSL_get_error(this, result) switch
        {
            WantsInput => false,
            ClosedByPeer => throw new EndOfStreamException(),
            _ => throw Fail(Failure()),
        };
    }

    /// <summary>Gets the name that the client has asked for; empty if there is none. Only for the owner of the handshake.</summary>
    public string ServerName() => Marshal.PtrToStringUTF8(SSL_get_servername(this, HostName)) ?? "";

    /// <summary>Gets the negotiated protocol. Only for the owner of the handshake.</summary>
    public SslApplicationProtocol Protocol()
    {
        SSL_get0_alpn_selected(this, out byte* name, out int length);
        if (length == 0)
            return default;
        return new ReadOnlySpan<byte>(name, length).SequenceEqual("h2"u8) ? SslApplicationProtocol.Http2 : SslApplicationProtocol.Http11;
    }

    /// <summary>Decrypts the next record, as far as it fits.</summary>
    /// <returns>The number of bytes; 0 if the input had no data.</returns>
    public int Decrypt(ReceivedRecords input, Span<byte> target)
    {
        lock (_lock)
        {
            using RecordBio.Loan loan = Begin(input, _alerts);
            int result = SSL_read(this, target, target.Length);
            if (result <= 0)
                NoteNoData(SSL_get_error(this, result));

            // OpenSSL refuses a renegotiation with a mere warning. The connection ends, as in Go.
            if (!_alerts.Bytes.IsEmpty)
                throw Fail(new IOException("tls: no renegotiation"));
            HasRest = result == target.Length && SSL_pending(this) > 0;
            return Math.Max(result, 0);
        }
    }

    public void Encrypt(ReadOnlySpan<byte> data, UnsentRecords output)
    {
        lock (_lock)
        {
            using RecordBio.Loan loan = Begin(input: null, output);
            if (SSL_write(this, data, data.Length) != data.Length)
                throw Fail(Failure());
        }
    }

    /// <summary>Makes the record that says that no more data follows.</summary>
    public void Shutdown(UnsentRecords output)
    {
        lock (_lock)
        {
            using RecordBio.Loan loan = Begin(input: null, output);
            if (SSL_shutdown(this) < 0)
                throw Fail(Failure());
        }
    }

    protected override bool ReleaseHandle()
    {
        SSL_free(handle);
        return true;
    }

    private RecordBio.Loan Begin(ReceivedRecords? input, UnsentRecords output) => _failure is null ? RecordBio.Lend(input, output) : throw new IOException(_failure);

    private void NoteNoData(int reason)
    {
        if (reason == ClosedByPeer)
            IsAtEnd = true;
        else if (reason != WantsInput)
            throw Fail(Failure());
    }

    private IOException Fail(IOException failure)
    {
        _failure = failure.Message;
        return failure;
    }
}
