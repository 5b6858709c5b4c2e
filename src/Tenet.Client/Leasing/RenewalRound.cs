using Microsoft.Extensions.Logging;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Client.Routing;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Client;

/// <summary>Renews some leases once at one endpoint, on a thread of its own. It connects and logs in by itself if it has to.</summary>
internal sealed class RenewalRound(ClientInvoker invoker, RoutedEndpoint endpoint, BlockingChannel channel, KeptLease[] leases, ILogger log) : IDisposable
{
    /// <summary>A renewal has at most 16 bytes, so these fit into one frame of HTTP/2.</summary>
    public const int LeasesMax = 1000;

    /// <summary>Never disposed, and it owns no timer: the round's thread may still use its token.</summary>
    private readonly CancellationTokenSource _limit = new();
    private readonly Dictionary<long, KeptLease> _unanswered = leases.ToDictionary(static lease => lease.Id);
    private volatile bool _hasEnded;

    /// <summary>No renewal of this round has reached a member before this time.</summary>
    public required long SentAt { get; init; }

    /// <summary>When the round is cancelled; the end of time once that has been done.</summary>
    public required long Deadline { get; set; }

    public void Start(Action ended) => new Thread(() => Run(ended)) { IsBackground = true, Name = "Tenet renewal" }.UnsafeStart();

    /// <summary>Cancels the round if its deadline has passed. True if its thread has ended.</summary>
    public bool TryFinish(long now)
    {
        if (now >= Deadline)
            Dispose();
        return _hasEnded;
    }

    public void Dispose()
    {
        Deadline = long.MaxValue;
        try
        {
            _limit.Cancel();
        }
        catch (AggregateException)
        {
            // The stream of a custom Connect has thrown while it was closed. All callbacks have run.
        }
    }

    private void Run(Action ended)
    {
        try
        {
            Renew();
        }
        catch (Exception failure)
        {
            // The application's logger may throw, and an exception on this thread would end the process.
            Reschedule(failure);
        }

        _hasEnded = true;
        ended();
    }

    private void Renew()
    {
        string? token = null;
        try
        {
            token = Token();
            long floor = leases[0].Epoch.Revision;
            LeaseKeepAliveRequest[] requests = [.. leases.Select(static lease => new LeaseKeepAliveRequest { ID = lease.Id })];
            channel.Stream(LeaseMethods.LeaseKeepAlive, requests, token, answer => Take(answer, floor), _limit.Token);
            endpoint.Succeeded();
        }
        catch (CallException failure)
        {
            if (invoker.Credentials.IsRefusal(failure))
                invoker.Credentials.Forget(token);
            if (failure.Reason == Reason.PermissionDenied && !invoker.Pool.IsForeign(endpoint))
                RefuseFirst(failure);
            else
                Reschedule(DeniesUser(failure) ? FailureKinds.Typed(failure) : failure);
            if (failure.Code == StatusCode.Unavailable && !invoker.IsDisposed)
                invoker.Pool.Failed(endpoint, failure);
            log.LogDebug("the stream of lease renewals ended: {Reason}", failure.Message);
        }
    }

    /// <summary>True if the leases' own cluster refuses the user, and no new token can help. Renewals also try endpoints of unknown clusters.</summary>
    private bool DeniesUser(CallException failure) =>
        FailureKinds.IsDenied(failure) && !invoker.Credentials.IsRefusal(failure) && endpoint.ClusterId == leases[0].Epoch.ClusterId;

    private void Reschedule(Exception failure)
    {
        TimeSpan loginPause = invoker.Credentials.Refused?.PauseLeft ?? TimeSpan.Zero;
        foreach (KeptLease lease in _unanswered.Values)
            lease.Failed(SentAt, failure, loginPause);
    }

    /// <summary>Members answer in order, so a missing permission is that of the first lease without an answer.</summary>
    private void RefuseFirst(CallException refusal)
    {
        KeptLease[] open = Array.FindAll(leases, lease => _unanswered.ContainsKey(lease.Id));
        open.FirstOrDefault()?.Failed(SentAt, FailureKinds.Typed(refusal), TimeSpan.Zero);
        foreach (KeptLease lease in open.Skip(1))
            lease.Skipped(SentAt);
    }

    /// <summary>Does not wait for the login of another call, which may be stuck in the thread pool.</summary>
    private string? Token()
    {
        if (invoker.Credentials.TryGet(out string? token))
            return token;
        long login = invoker.Credentials.BeginLogin();
        try
        {
            token = channel.Unary(AuthMethods.Authenticate, invoker.Credentials.Login, _limit.Token).Token;
        }
        catch (CallException refusal) when (refusal.Reason == Reason.AuthNotEnabled)
        {
            token = null;
        }
        catch (CallException refusal) when (DeniesUser(refusal))
        {
            invoker.Credentials.Refuse(login, refusal);
            throw;
        }

        // The token of a call that has logged in meanwhile is better: calls avoid the endpoints of other clusters.
        if (!invoker.Credentials.TryGet(out _))
            invoker.Credentials.Accept(token);
        return token;
    }

    private void Take(LeaseKeepAliveResponse answer, long floor)
    {
        if (!_unanswered.TryGetValue(answer.ID, out KeptLease? lease))
            return;
        if (!lease.Epoch.TryRecord(answer.Header, floor))
        {
            _ = invoker.Pool.History!.TryExamineAsync(endpoint);

            // What another cluster says about this ID neither renews nor ends the lease.
            if (lease.Epoch.IsOther(answer.Header.ClusterId))
                throw new CallException(StatusCode.Unavailable, $"{endpoint.Channel.Endpoint} belongs to another cluster");
        }

        _unanswered.Remove(answer.ID);
        lease.Observer?.Invoke(answer);
        lease.Answered(SentAt, answer.TTL);
    }
}
