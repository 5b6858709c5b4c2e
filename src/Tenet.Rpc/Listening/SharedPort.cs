using System.Buffers;
using System.IO.Pipelines;
using System.Threading.Channels;
using Microsoft.AspNetCore.Connections;
using Tenet.Protocol.Accounting;
using Tenet.Rpc.Calls;
using Tenet.Rpc.Http;
using Tenet.Transport.Listening;
using Tenet.Transport.Tls;

namespace Tenet.Rpc.Listening;

/// <summary>
/// One bound address that serves gRPC and pages. Peeks at the first bytes of each connection, and passes it on to the server of its protocol. With
/// TLS, that protocol must be the negotiated one. A connection with any other protocol is closed without an answer, as in etcd.
/// </summary>
internal sealed class SharedPort
{
    /// <summary>The time limit for the bytes that identify the protocol. This is etcd's time limit for reading headers.</summary>
    private static readonly TimeSpan FirstBytesTimeout = TimeSpan.FromMinutes(5);

    private readonly Port _port;
    private readonly PageTable _pages;
    private readonly bool _grpc;
    private readonly Http2Callers _callers;
    private readonly UsageLedger _usage;
    private readonly PortAdmission _admission;
    private readonly CallApplication _calls;
    private readonly CallApplication _callsAndPages;
    private readonly Channel<ConnectionContext> _http1 = Channel.CreateUnbounded<ConnectionContext>();

    private SharedPort(RpcListener options, Port port, PageTable pages, CallServices services, Http2Callers callers)
    {
        _grpc = options.Grpc;
        _callers = callers;
        _usage = services.Usage;
        _calls = new CallApplication(services, pages: null);
        _callsAndPages = new CallApplication(services, pages);
        _pages = pages;
        _admission = new PortAdmission(_usage.Admission, options);
        _port = port;
        _port.Admission = _admission.AdmitTls;
        _port.OnShortage = () => _usage.Admission.NoteDescriptorShortage(DescriptorReserve.Limit);
        _port.Serve(connection => options.Admits?.Invoke(connection) == false ? Task.FromResult(false) : PassOnAsync(connection));
    }

    /// <summary>The address as bound.</summary>
    public string Url => _port.Url;

    /// <summary>Binds an address; throws <see cref="IOException"/> naming it if that cannot be done.</summary>
    public static async Task<SharedPort> BindAsync(
        RpcListener options, ListenAddress address, IConnectionListenerFactory sockets, PageTable pages, CallServices services, Http2Callers callers)
    {
        if (address.Secure && options.Tls is null)
            throw new ArgumentException($"listen URL {options.Url}: no TLS settings");
        return new SharedPort(options, await Port.BindAsync(address, options.Tls, options.PlainToo, options.Host ?? sockets, services.Log, options.Kind), pages, services, callers);
    }

    /// <summary>The endpoint that Kestrel binds to get the HTTP/1 connections.</summary>
    public PortEndPoint Http1 => new($"{Url} (HTTP/1)", _http1.Reader, UnbindAsync);

    /// <summary>Stops accepting, and closes the connections whose protocol is not known yet. Later calls wait for the first.</summary>
    public async ValueTask UnbindAsync()
    {
        await _port.UnbindAsync();
        _http1.Writer.TryComplete();
    }

    private async Task<bool> PassOnAsync(ConnectionContext connection)
    {
        TlsSession? tls = connection.Features.Get<TlsSession>();
        FirstBytesVerdict verdict = tls is { IsHttp2: true } ? FirstBytesVerdict.Http2 : await JudgeAsync(connection);
        if (tls is { IsHttp2: false } && verdict == FirstBytesVerdict.Http2)
            return false;
        if (verdict == FirstBytesVerdict.Refused)
            return false;
        if (tls is null && !_admission.TryAdmitPlain(connection, isGrpc: verdict == FirstBytesVerdict.Http2))
            return false;
        if (!_port.TryClaim(connection))
            return false;
        // With TLS, pages are served over HTTP/2 too, because browsers and scrapers negotiate it.
        bool paged = !_pages.IsEmpty && (verdict == FirstBytesVerdict.Http1 || tls is not null);
        if (verdict == FirstBytesVerdict.Http2 && (_grpc || paged))
        {
            // Where pages are served with TLS too, etcd handles HTTP/2 with a different server, which does not limit pings.
            _ = _callers.ServeAsync(connection, mindsPings: !paged, paged ? _callsAndPages : _calls);
            return true;
        }

        if (verdict != FirstBytesVerdict.Http1 || !paged)
            return false;
        connection.Features.Set(_pages);
        ConnectionAccount account = _usage.Connect(connection, connection.Abort);
        connection.ConnectionClosed.UnsafeRegister(static account => ((ConnectionAccount)account!).Closed(), account);
        HeadReader.Attach(connection, account);
        connection.ConnectionClosed = AnswerTime.After(connection.ConnectionClosed);
        return _http1.Writer.TryWrite(connection);
    }

    private static async Task<FirstBytesVerdict> JudgeAsync(ConnectionContext connection)
    {
        byte[] first = new byte[FirstBytes.PrefaceLength];
        using CancellationTokenSource timeout = new(FirstBytesTimeout);
        try
        {
            int count = await connection.PeekAsync(first, timeout.Token);
            if (count == 0 || FirstBytes.Judge(new ReadOnlySequence<byte>(first, 0, count)) == FirstBytesVerdict.Http2)
                return count == 0 ? FirstBytesVerdict.Refused : FirstBytesVerdict.Http2;
            PipeReader input = connection.Transport.Input;
            while (true)
            {
                ReadResult read = await input.ReadAsync(timeout.Token);
                FirstBytesVerdict verdict = FirstBytes.Judge(read.Buffer);
                if (verdict == FirstBytesVerdict.NeedsMore && !read.IsCompleted)
                {
                    input.AdvanceTo(read.Buffer.Start, read.Buffer.End);
                    continue;
                }

                // Nothing is consumed and nothing counts as examined, so the next reader gets the same bytes at once.
                input.AdvanceTo(read.Buffer.Start);
                return verdict;
            }
        }
        catch (Exception gone) when (gone is IOException or OperationCanceledException or InvalidOperationException)
        {
            return FirstBytesVerdict.Refused;
        }
    }
}
