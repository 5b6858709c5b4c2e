using System.Buffers;
using Tenet.Protocol.Accounting;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Simulation.Checking;

namespace Tenet.Simulation.Calls;

/// <summary>A call in a member's process, in place of gRPC: it opens an account, calls a row of the method table, and takes and gives only bytes.</summary>
internal sealed class SimCall : CallContext, ICallOwner, IMethodVisitor<Task>
{
    private readonly SimConnection _connection;
    private readonly CallHead _head;
    private readonly AnswerSender _sender;
    private readonly CancellationTokenSource _cancelled = new();
    private readonly Queue<byte[]> _requests = new();
    private TaskCompletionSource? _arrival;

    public SimCall(SimConnection connection, CallHead head, Action<byte[]> sent)
    {
        _connection = connection;
        _head = head;
        Account = connection.Account.Open(this, head.Token, connection.Account.Ledger.Clock.GetTimestamp());
        Account.Method = head.Path;
        _sender = new AnswerSender(connection, Account, head.Pace, sent);
        connection.Add(this);
    }

    public override string Method => _head.Path;

    public override string Peer => _connection.Account.Peer;

    public override string? CommonName => _connection.CommonName;

    public override bool OnlySendsAnswer => true;

    public override CancellationToken Cancellation => _cancelled.Token;

    internal override CallAccount Account { get; }

    public override string? RequestHeader(string name) => _head.Header(name);

    /// <summary>Runs the call from its first request to its end.</summary>
    /// <returns>Its status; null for OK.</returns>
    public async Task<EtcdError?> RunAsync(byte[] request)
    {
        Receive(request);
        long startedAt = _connection.Server.Machine.Clock.GetTimestamp();
        if (_head.IsWrite)
            _connection.Server.Outcomes?.Began(Account);
        EtcdError shed = Account.Connection.Ledger.ShedReason;
        EtcdError? status = Account.Budget.Admits(Account) ? await HandleAsync() : shed;
        status = Account.Failure = Account.ShedReason ?? status;
        _connection.Server.World.Calls.Add(CallEvent.Shed, status == shed);
        _connection.Server.World.Calls.Add(CallEvent.CutOff, status == LimitErrors.RevisionLost);
        if (_head.IsWrite)
            _connection.Server.Outcomes?.Ended(_head, Account, startedAt, status, Cancellation.IsCancellationRequested);

        // A watch never ends with OK. Locks open one after another within one call, so it must clean up all the same.
        AccountChecker.HandlerEnded(_connection.Server, Account, isComplete: status is null || Method == CallHead.Watch);
        Account.End();
        _connection.Remove(this);
        return status;
    }

    public void Receive(byte[] request)
    {
        _requests.Enqueue(request);
        Account.AddReceived(request.Length);
        _arrival?.TrySetResult();
    }

    /// <summary>The caller has gone away.</summary>
    public void Cancel() => _cancelled.Cancel();

    void ICallOwner.Cut(CallAccount call, EtcdError reason) => _connection.Server.Post(Cancel);

    async Task IMethodVisitor<Task>.VisitUnary<TRequest, TResponse>(UnaryMethod<TRequest, TResponse> method)
    {
        Answer<TResponse> answer = await method.AnswerAsync(Take(method.RequestCodec), this);
        if (answer.Cursor is { } cursor)
            await _sender.SendAsync(cursor, Cancellation);
        else
            _sender.Send(answer.Message!, method.ResponseCodec);
    }

    Task IMethodVisitor<Task>.VisitServerStream<TRequest, TResponse>(ServerStreamMethod<TRequest, TResponse> method) =>
        method.Handler(Take(method.RequestCodec), _sender.WriterOf(method.ResponseCodec), this);

    Task IMethodVisitor<Task>.VisitDuplex<TRequest, TResponse>(DuplexMethod<TRequest, TResponse> method) =>
        method.Handler(new Reader<TRequest>(this, method.RequestCodec), _sender.WriterOf(method.ResponseCodec), this);

    private async Task<EtcdError?> HandleAsync()
    {
        try
        {
            await _connection.Server.Methods[Method].Accept(this);
            return null;
        }
        catch (RefusalException refusal)
        {
            return refusal.Error;
        }
        catch (Exception failure) when (failure is OperationCanceledException or PowerCutException)
        {
            return ClientLink.Broken;
        }
    }

    private T Take<T>(IMessageCodec<T> codec) => codec.Read(new ReadOnlySequence<byte>(_requests.Dequeue()));

    private sealed class Reader<T>(SimCall call, IMessageCodec<T> codec) : IRequestReader<T>
        where T : class
    {
        public async ValueTask<T?> ReadAsync(CancellationToken cancellation)
        {
            if (call._requests.Count > 0)
                return call.Take(codec);

            // Only watchers keep their side open after the first request.
            if (call.Method != CallHead.Watch)
                return null;
            call._arrival = new TaskCompletionSource();
            await call._arrival.Task.WaitAsync(cancellation);
            return call.Take(codec);
        }
    }
}
