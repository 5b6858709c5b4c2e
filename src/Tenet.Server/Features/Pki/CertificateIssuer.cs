using System.Security.Cryptography;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Apply;
using Tenet.Server.Messages;

namespace Tenet.Server.Features.Pki;

/// <summary>
/// Signs users' certificates. A change has the whole record, so the requests that wait share one. And this member has only one under way, so that they do
/// not keep a token or a machine from its turn.
/// </summary>
internal sealed class CertificateIssuer(LocalMember member, MemberData data, CaRecord records, ExpiredUsers expired)
{
    private const int BatchMax = 64;

    private readonly RecordTurns _turns = new(member, data.Members.Record);
    private readonly Queue<Order> _waiting = new();
    private bool _isWorking;

    /// <summary>The user is recorded before its certificate leaves, so that members accept it, and its CA is not retired as unused.</summary>
    /// <exception cref="RefusalException">It is refused.</exception>
    public Task<IssueResponse> IssueAsync(IssueRequest request, CancellationToken cancellation)
    {
        Order order = new(request, cancellation);
        lock (_waiting)
        {
            _waiting.Enqueue(order);
            if (!_isWorking)
                _ = Task.Run(WorkAsync, CancellationToken.None);
            _isWorking = true;
        }

        return order.Done.Task;
    }

    private async Task WorkAsync()
    {
        while (NextBatch() is [_, ..] batch)
            await _turns.TakeAsync(() => RecordAsync(batch));
    }

    private async Task RecordAsync(Order[] batch)
    {
        try
        {
            await records.ChangeAsync(record => Sign(record, batch), member.StoppingToken);
            Array.ForEach(batch, static order => order.Answer());
        }
        catch (Exception failure)
        {
            Array.ForEach(batch, order => order.Done.TrySetException(failure));
        }
    }

    private Order[] NextBatch()
    {
        lock (_waiting)
        {
            _isWorking = _waiting.Count > 0;
            return [.. Enumerable.Range(0, Math.Min(_waiting.Count, BatchMax)).Select(_ => _waiting.Dequeue())];
        }
    }

    private void Sign(ClusterRecord record, Order[] batch)
    {
        expired.Forget(record);
        Authority authority = record.Ca.Open(records.Keys);
        UserLimit limit = new(record);
        foreach (Order order in batch)
        {
            try
            {
                order.Refusal = RefusalOf(order, limit);
                if (order.Refusal is null)
                    order.Response = new() { Certificate = UserCertificates.Issue(record, authority, order.Request, member.Clock.GetUtcNow()), Ca = record.Ca.Certificate };
            }
            catch (CryptographicException failure)
            {
                order.Refusal = PkiErrors.CannotSign(failure.Message);
            }
        }
    }

    private EtcdError? RefusalOf(Order order, UserLimit limit)
    {
        if (order.Cancellation.IsCancellationRequested)
            return EtcdErrors.RequestCanceled;
        return data.Auth.Current.FindUser(order.Request.User) is null ? EtcdErrors.UserNameNotFound : limit.Take(order.Request.User);
    }

    /// <summary>One request, with the outcome of the last attempt. That counts only when the change is applied.</summary>
    private sealed record Order(IssueRequest Request, CancellationToken Cancellation)
    {
        public TaskCompletionSource<IssueResponse> Done { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public IssueResponse Response { get; set; } = new();

        public EtcdError? Refusal { get; set; }

        public void Answer()
        {
            if (Refusal is null)
                Done.SetResult(Response);
            else
                Done.SetException(Refusal.ToException());
        }
    }
}
