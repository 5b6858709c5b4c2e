using Google.Protobuf;
using Tenet.Protocol.Accounting;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Space;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Apply;
using Tenet.Server.Errors;
using Tenet.Server.Requests;
using Tenet.State.Apply;
using Tenet.State.Auth;
using Tenet.State.Mvcc;

namespace Tenet.Server.Features.Usage;

/// <summary>tenetpb.Usage/Space. It reads the member's own data like a serializable range, so it needs neither a leader nor free space.</summary>
internal sealed class SpaceService(MemberOptions options, MemoryBudget budget, MemberData data, MemberRequests requests, GrowthLoop growth, SpaceReporter reporter)
{
    public async ValueTask<SpaceResponse> Space(SpaceRequest request, CallContext context)
    {
        if (SpaceQuery.ProblemOf(request) is { } problem)
            throw MemberErrors.InvalidSpaceRequest(problem).ToException();
        SpaceQuery query = SpaceQuery.Of(request);
        AuthIdentity who = await requests.Access.IdentifyAsync(context);
        AuthView users = requests.Access.View;
        (byte[] start, byte[] end) = SpaceScan.IntervalOf(query);
        if (users.FindReadable(who, start, end, out List<(byte[] Start, byte[] End)> readable) is { } refusal)
            throw requests.Access.Refuse(who, start, refusal);
        long reservationMax = budget.ReservationMax;
        (long memory, long readAhead) = SpaceScan.MemoryFor(data.Store, query, readAheadMax: reservationMax / 2);
        await context.Account.ReserveAsync(Math.Min(memory, reservationMax), context.Cancellation);

        using SpaceScan scan = new(data.Store, query);
        scan.View.Reader = context.Account;
        // The state is pinned, so a later change of permissions is later than this read.
        requests.Access.RequireUnchanged(who);
        await requests.Stepped.RunAsync(scan.Run(readable, readAhead), context);

        SpaceResponse response = scan.Finish();
        response.Header = requests.Headers.Fill(response.Header);
        response.IsRestricted = users.CheckRead(who, start, end is [] ? [0] : end) is not null;
        if (users.CheckRoot(who) is null)
            await DescribeDatabaseAsync(query.Prefix, response, context);
        return response;
    }

    private async ValueTask DescribeDatabaseAsync(ByteString prefix, SpaceResponse response, CallContext context)
    {
        response.Growth = growth.Forecast;
        response.HasNoSpaceAlarm = data.Alarms.IsRaised(AlarmType.Nospace);
        // Freed pages that a reader still held count as used until the next commit, and there is none while writes are refused.
        if (response.HasNoSpaceAlarm)
            await requests.WholeReads.RunAsync(ReleasePages, context.Account, context.Cancellation);
        (response.DatabaseBytes, response.DatabaseBytesInUse) = data.Sizes;
        response.QuotaBytes = Math.Max(0, data.Quota.Bytes);
        response.IsQuotaForBytesInUse = options.QuotaMode == QuotaMode.InUse;
        response.Decision = reporter.Report(prefix.IsEmpty ? response.Total.LiveBytes : null);
        response.HasUpkeep = options.Upkeep;
        response.Quotas.Add(data.Store.Prefixes.Limited
            .Where(counted => counted.Quota.Prefix.Span.StartsWith(prefix.Span) || prefix.Span.StartsWith(counted.Quota.Prefix.Span))
            .Select(static counted => counted.ToMessage()));
    }

    private bool ReleasePages()
    {
        data.Backend.ReleasePages();
        return true;
    }
}
