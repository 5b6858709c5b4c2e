using System.Collections.Concurrent;
using Google.Protobuf;
using Tenet.Client.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Mvccpb;
using Tenet.Simulation.Checking;

namespace Tenet.Soak.Load;

/// <summary>Makes the clients' calls, and records them in a <see cref="History"/> for the simulator's checkers. Any thread may use it.</summary>
internal sealed class Calls
{
    public static readonly CallOptions Limit = new() { Timeout = TimeSpan.FromSeconds(4) };

    private readonly Lock _lock = new();
    private readonly ConcurrentDictionary<string, int> _failures = new();
    private long _writes;
    private TimeSpan _lastWriteAt = RunLog.Now;
    private TimeSpan _longestGap;

    /// <summary>Read it only after the load has stopped.</summary>
    public History History { get; } = new();

    /// <summary>Every revision, from <see cref="Recorder"/>. Read it only after the load has stopped.</summary>
    public KvModel Model { get; } = new();

    public long AcknowledgedWrites => Volatile.Read(ref _writes);

    /// <summary>How often calls have failed with each code.</summary>
    public IReadOnlyDictionary<string, int> Failures => _failures;

    /// <summary>The longest time without an acknowledged write since the last time that this was asked.</summary>
    public TimeSpan TakeLongestGap()
    {
        lock (_lock)
        {
            (TimeSpan gap, _longestGap) = (_longestGap, TimeSpan.Zero);
            return gap;
        }
    }

    /// <summary>Returns null if the call fails.</summary>
    public Task<TResponse?> MakeAsync<TRequest, TResponse>(ICallInvoker client, ClientMethod<TRequest, TResponse> method, TRequest request)
        where TRequest : class, IMessage
        where TResponse : class, IMessage
        => RecordAsync(request, () => client.UnaryAsync(method, request, Limit));

    public async Task<TResponse?> RecordAsync<TResponse>(IMessage request, Func<Task<TResponse>> call)
        where TResponse : class, IMessage
    {
        Operation operation = Invoke(request);
        try
        {
            TResponse response = await call();
            Answer(operation, response);
            return response;
        }
        catch (CallException failure)
        {
            Fail(operation, failure);
            return null;
        }
    }

    /// <summary>Records a call without an answer, which may take effect at any later time.</summary>
    public Operation Invoke(IMessage request)
    {
        // The client chooses the member. So each call has a life of its own, and a serializable read may be of any earlier state.
        lock (_lock)
            return History.Invoke(request, 0, 0, (int)History.Next(), RunLog.Now);
    }

    /// <summary>Counts a failure. No fault of a soak takes a right away, or makes a good request a bad one.</summary>
    public void Count(CallException failure)
    {
        bool isExcused = failure.Code is not (StatusCode.PermissionDenied or StatusCode.Unauthenticated or StatusCode.InvalidArgument or StatusCode.Unimplemented);
        SoakFailedException.ThrowUnless(isExcused, $"a call was refused with {failure.Code}: {failure.Message}");
        if (_failures.AddOrUpdate(failure.Code.ToString(), 1, static (_, count) => count + 1) <= 2000)
            RunLog.Append("failed-calls.log", $"{failure.GetType().Name} {failure.Code}: {failure.Message}");
    }

    /// <summary>Changes the history or the model while the load runs.</summary>
    public void Update(Action change)
    {
        lock (_lock)
            change();
    }

    /// <summary>Lets large values share one copy, or an hour's answers would take gigabytes.</summary>
    public void Intern(IEnumerable<KeyValue?> pairs)
    {
        lock (_lock)
        {
            foreach (KeyValue pair in pairs.OfType<KeyValue>().Where(static pair => pair.Value.Length > 1000))
                pair.Value = Model.Intern(pair.Value);
        }
    }

    private void Answer(Operation operation, IMessage response)
    {
        Intern((response as RangeResponse)?.Kvs ?? []);
        lock (_lock)
        {
            TimeSpan now = RunLog.Now;
            operation.Answer(response, History.Next(), now);
            if (!Answers.Wrote(response))
                return;
            _writes++;
            _longestGap = now - _lastWriteAt > _longestGap ? now - _lastWriteAt : _longestGap;
            _lastWriteAt = now;
        }
    }

    private void Fail(Operation operation, CallException failure)
    {
        Count(failure);
        lock (_lock)
        {
            // With this type the client promises that nothing was written. If something was, the checker finds a revision that nobody has asked for.
            if (failure is Client.UnavailableException && operation.Request is (PutRequest or DeleteRangeRequest or TxnRequest))
                History.Operations.RemoveAt(History.Operations.LastIndexOf(operation));
            else
                operation.Fail(new EtcdError(failure.Code, failure.Message), History.Next(), RunLog.Now);
        }
    }
}
