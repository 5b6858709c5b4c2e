using Tenet.Protocol.Accounting;

namespace Tenet.Protocol.Calls;

/// <summary>
/// Information about a call for the service that handles it. Implemented by the transport, or by a program that embeds a member. It is
/// valid until the handler completes, because the transport reuses the object. A service must copy what it needs longer (the token, the
/// text of a header).
/// </summary>
public abstract class CallContext
{
    private CallAccount? _unlimited;

    /// <summary>The full method path, such as <c>/etcdserverpb.KV/Put</c>.</summary>
    public abstract string Method { get; }

    /// <summary>The caller's address, for logs.</summary>
    public abstract string Peer { get; }

    /// <summary>
    /// Cancelled when the caller cancels, the deadline passes, the connection breaks, or the member stops. It has a cost only if it is
    /// used.
    /// </summary>
    public abstract CancellationToken Cancellation { get; }

    /// <summary>
    /// The common name of the client's verified certificate; null without a certificate, and for calls through the JSON gateway that do
    /// not act as its user (docs/spec/api.md, 2.7).
    /// </summary>
    public virtual string? CommonName => null;

    /// <summary>
    /// True if the caller only encodes and sends the response. It may then continue on the thread that created the response, of which there
    /// may be few; a caller that does more there would delay others.
    /// </summary>
    public virtual bool OnlySendsAnswer => false;

    /// <summary>
    /// What the call is charged to. It may be used after the handler has completed. A transport opens it on the server's ledger. A program that calls a
    /// service itself gets an unlimited one: its answers are its own memory, and the member can neither end its calls nor tell when they have ended.
    /// </summary>
    internal virtual CallAccount Account => LazyInitializer.EnsureInitialized(ref _unlimited, UsageLedger.OpenUnlimited);

    /// <summary>
    /// Gets the first value of a request header (lower-case name); null if it is missing. For a <c>-bin</c> header it is the encoded text.
    /// </summary>
    public abstract string? RequestHeader(string name);

    /// <summary>Gets the first value of a <c>-bin</c> request header, decoded; null if it is missing.</summary>
    public virtual byte[]? RequestBinaryHeader(string name) =>
        RequestHeader(name) is { } text && Framing.BinaryHeader.TryDecode(text, out byte[] value) ? value : null;
}
