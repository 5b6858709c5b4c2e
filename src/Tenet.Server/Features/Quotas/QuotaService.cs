using Google.Protobuf;
using Tenet.Foundation.Logging;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Messages;
using Tenet.Server.Peers;
using Tenet.Server.Records;
using Tenet.Server.Requests;
using Tenet.Server.Telemetry;
using Tenet.State.Members;
using Tenet.State.Mvcc;

namespace Tenet.Server.Features.Quotas;

/// <summary>tenetpb.Quotas. The quotas are in the cluster's record, and each member counts their fill.</summary>
internal sealed class QuotaService(LocalMember member, MvccStore store, MemberRequests requests, RecordChanges records)
{
    public const int PrefixBytesMax = 1_024;

    /// <summary>The other half of the record stays free for machines and tokens.</summary>
    public const int BytesMax = RecordSize.OthersMax / 2;

    private static readonly TimeSpan CountingMax = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan CountingPause = TimeSpan.FromMilliseconds(5);

    public async ValueTask<QuotaList> Set(PrefixQuota request, CallContext context)
    {
        if (request is not { Prefix.Length: > 0 and <= PrefixBytesMax, Bytes: >= 0, Keys: >= 0 } or { Bytes: 0, Keys: 0 })
            throw QuotaErrors.BadQuota.ToException();
        PrefixQuota quota = new() { Prefix = ByteString.CopyFrom(request.Prefix.Span), Bytes = request.Bytes, Keys = request.Keys };
        await ChangeQuotasAsync(record => Put(record, quota), context.Cancellation);
        member.Log.Info("set the quota of a prefix", new LogField("prefix", NameText.Of(quota.Prefix)), new LogField("bytes", quota.Bytes), new LogField("keys", quota.Keys));

        TimeSpan end = member.Now + CountingMax;
        while (store.Prefixes.Named(quota.Prefix) is { Fill.IsCounted: false } && member.Now < end)
            await Task.Delay(CountingPause, member.Clock, context.Cancellation);
        return new QuotaList { Quotas = { store.Prefixes.Named(quota.Prefix)?.ToMessage() ?? new QuotaFill { Quota = quota } } };
    }

    public async ValueTask<QuotaList> Delete(DeleteQuotaRequest request, CallContext context)
    {
        await ChangeQuotasAsync(record => record.Quotas.Remove(Find(record, request.Prefix) ?? throw QuotaErrors.QuotaUnknown.ToException()), context.Cancellation);
        member.Log.Info("deleted the quota of a prefix", new LogField("prefix", NameText.Of(request.Prefix)));
        return new QuotaList();
    }

    public async ValueTask<QuotaList> List(ListQuotasRequest request, CallContext context)
    {
        await requests.Reads.WaitAsync(context.Cancellation);
        return new QuotaList { Quotas = { store.Prefixes.Limited.Select(static prefix => prefix.ToMessage()) } };
    }

    /// <exception cref="RefusalException">It is refused. After a timeout, the change may still happen.</exception>
    private async Task ChangeQuotasAsync(Action<ClusterRecord> change, CancellationToken cancellation)
    {
        Admission.CheckReadOnly(member.Options, request: null).ThrowIfRefused();
        await records.ChangeAsync(change, RequireQuotasKeptAsync, cancellation);
    }

    /// <summary>A quota can always be changed or deleted, and a member that is down keeps nobody from stopping a flood.</summary>
    private async Task RequireQuotasKeptAsync(ClusterRecord record, CancellationToken cancellation)
    {
        (ClusterMember[] others, PeerSurvey peers) = await records.AskAsync(cancellation);
        bool addsQuota = record.Quotas.Count > records.Newest(records.Applied).Quotas.Count;
        if (addsQuota && others.FirstOrDefault(other => peers.Of(other) is { Process: 0 } peer && peer.RecordVersion < record.Version) is { } unable)
            throw RecordErrors.CannotKeepRecord(unable.Name).ToException();

        // After this read, a peer's revision is higher only if this member has lost changes. The others would drop its change, and it would not.
        await records.CatchUpAsync(cancellation);
        if (others.FirstOrDefault(other => peers.Of(other)?.RecordRevision > records.Newest(records.Applied).Revision) is { } ahead)
            throw QuotaErrors.RecordMissed(ahead.Name).ToException();
    }

    private static PrefixQuota? Find(ClusterRecord record, ByteString prefix) => record.Quotas.FirstOrDefault(quota => quota.Prefix.Equals(prefix));

    private static void Put(ClusterRecord record, PrefixQuota quota)
    {
        if (Find(record, quota.Prefix) is { } earlier)
            record.Quotas.Remove(earlier);
        else if (record.Quotas.Append(quota).Sum(CodedOutputStream.ComputeMessageSize) > BytesMax)
            throw QuotaErrors.TooManyQuotas.ToException();
        record.Quotas.Insert(record.Quotas.Count(other => other.Prefix.Span.SequenceCompareTo(quota.Prefix.Span) < 0), quota);
    }
}
