using Tenet.Client.Calls;
using Tenet.Client.Past.Changes;
using Tenet.Client.Past.Moments;
using Tenet.Client.Past.Selecting;
using Tenet.Foundation.Text;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Client.Past.Reading;

/// <summary>Resolves a moment to a point in the history of a running cluster: by what a member remembers, or else by the archive.</summary>
/// <param name="link">The cluster.</param>
/// <param name="keys">The keys that will be read.</param>
/// <param name="now">The header of a read that has just been made.</param>
internal sealed class PointFinder(ClusterLink link, KeySelector keys, ResponseHeader now)
{
    /// <summary>Revision 1 is the empty store.</summary>
    private const long FirstWrite = 2;

    /// <summary>The clocks of two members are taken to differ by less.</summary>
    private static readonly TimeSpan SkewMax = TimeSpan.FromMinutes(1);

    /// <param name="moment">The moment; null for the present.</param>
    /// <exception cref="UndoException">Nobody knows the moment, it is ambiguous, or this cluster has never been in that state.</exception>
    /// <exception cref="CallException">A call failed.</exception>
    public async Task<PastPoint> FindAsync(PastMoment? moment)
    {
        if (moment?.Point is { } foreign && foreign.Cluster != now.ClusterId)
            return await RequireAncestorAsync(foreign);
        if (moment is { Revision: null })
            return await OfTimeAsync(moment);
        long revision = moment?.Revision ?? now.Revision;
        if (revision > now.Revision)
            throw new UndoException($"revision {revision} is in the future: the cluster is at revision {now.Revision}. A duration needs a unit, as in 10m");
        PastPoint found = await OfRevisionAsync(revision);

        // A cluster that is restored from a snapshot file can keep its ID, and use the same revisions again.
        if (moment?.Point is { } typed && IsOtherHistory(typed, found))
            throw new UndoException($"{typed} is of another history with the same cluster ID: here, that revision is {found}");
        return moment?.Point ?? found;
    }

    /// <summary>Resolves both ends of a selection.</summary>
    /// <inheritdoc cref="FindAsync(PastMoment)" path="/exception"/>
    public async Task<(PastPoint From, PastPoint To)> FindPeriodAsync(Selection selection)
    {
        PastMoment start = selection.Start ?? throw new UndoException("the changes have no beginning: name a revision or a period") { IsBadRequest = true };
        PastPoint? end = selection.End is null ? null : await FindAsync(selection.End);
        PastPoint from = await JustBeforeAsync(selection.Only) ?? await FindStartAsync(start, selection);
        PastPoint to = end ?? await OfRevisionAsync(Math.Max(now.Revision, from.Revision));
        RequireOrder(from, to);
        return (from, to);
    }

    /// <exception cref="UndoException">The first point is the later one.</exception>
    public static void RequireOrder(PastPoint from, PastPoint to)
    {
        if (from.Revision > to.Revision)
            throw new UndoException($"the start (revision {from.Revision}) is later than the end (revision {to.Revision}): swap them") { IsBadRequest = true };
    }

    private static bool IsOtherHistory(PastPoint typed, PastPoint found) =>
        (typed.Entry > 0 && typed.Entry < found.Entry) || (typed.Entry != found.Entry && found.Time - typed.Time > SkewMax);

    /// <summary>A duration goes as such, so that a wrong clock on this machine does not matter.</summary>
    private static Moment MessageOf(PastMoment moment) => moment.Ago is { } ago ? new() { AgoNanos = Nanos(ago) } : MessageOf(moment.Time!.Value);

    private static Moment MessageOf(DateTimeOffset time) => new() { UnixNanos = Nanos(time - DateTimeOffset.UnixEpoch) };

    private static long Nanos(TimeSpan span) => Math.Clamp(span.Ticks, 0, long.MaxValue / TimeSpan.NanosecondsPerTick) * TimeSpan.NanosecondsPerTick;

    /// <summary>
    /// The changes since a time before the first write are all changes. A whole period does not begin there, because a mistyped time would then
    /// roll keys back to the empty store.
    /// </summary>
    private async Task<PastPoint> FindStartAsync(PastMoment start, Selection selection)
    {
        try
        {
            return await FindAsync(start);
        }
        catch (UndoException unknown) when (unknown.IsUnknownTime)
        {
            if (!await IsBeforeFirstWriteAsync(start))
                throw;
            return selection.IsWholePeriod
                ? throw new UndoException($"{unknown.Message}. That time is before the cluster's first write: the empty store is revision 1", unknown.InnerException)
                : new(now.ClusterId, FirstWrite - 1);
        }
    }

    private async Task<bool> IsBeforeFirstWriteAsync(PastMoment moment)
    {
        try
        {
            return await link.AnyThenEach.FirstAnswerAsync(async calls =>
            {
                TimesOfResponse first = await calls.UnaryAsync(ClientMethod.Of(Routes.TimesOf), new() { Revisions = { FirstWrite } }, link.Bounded, link.Cancellation);
                DateTimeOffset? time = moment.Ago is { } ago ? Stamp.TimeOf(first.NowUnixNanos) - ago : moment.Time;
                return first.UnixSeconds is [> 0 and long second] ? time <= DateTimeOffset.FromUnixTimeSeconds(second) : throw new CallException(StatusCode.OutOfRange, "it has no time");
            });
        }
        catch (CallException)
        {
            return false;
        }
    }

    /// <summary>The last state before some revisions. It has the changes of users since the revision before, so a restore to it loses nothing else.</summary>
    /// <returns>Null if the entry is not known.</returns>
    private async Task<PastPoint?> JustBeforeAsync(RevisionSet? only) =>
        only is { First: > 1 } && await OfRevisionAsync(only.First) is { Entry: > 1 } first ? first with { Revision = first.Revision - 1, Entry = first.Entry - 1 } : null;

    private async Task<PastPoint> OfRevisionAsync(long revision)
    {
        try
        {
            RevisionAtResponse known = await AskAsync(link.Calls, new() { Revision = revision });
            return new(now.ClusterId, revision, known.Entry, known.Entry == 0 ? null : Stamp.TimeOf(known.UnixNanos));
        }
        catch (CallException)
        {
            // The revision alone names the keys.
            return new(now.ClusterId, revision);
        }
    }

    private async Task<PastPoint> OfTimeAsync(PastMoment moment)
    {
        try
        {
            return await link.AnyThenEach.FirstAnswerAsync(calls => AskMemberAsync(calls, moment));
        }
        catch (CallException refusal) when (refusal.Code == StatusCode.Unimplemented)
        {
            throw new UndoException($"'{moment.Text}': this endpoint keeps no times of revisions, because it is etcd, an older Tenet or a gRPC proxy. Type a revision", refusal);
        }
        catch (AmbiguousTimeException ambiguous)
        {
            throw new UndoException($"'{moment.Text}' {ambiguous.Message}");
        }
        catch (CallException unknown) when (unknown.Code == StatusCode.OutOfRange)
        {
            ArchivedRangeResponse found = await AskArchiveAsync(() => new() { Moment = MessageOf(moment) }, $"'{moment.Text}': {unknown.Message}", unknown);
            return new(found.Timeline == 0 ? now.ClusterId : found.Timeline, found.Revision, found.Entry, Stamp.TimeOf(found.UnixNanos) ?? moment.Time);
        }
    }

    private async Task<PastPoint> AskMemberAsync(ICallInvoker calls, PastMoment moment)
    {
        RevisionAtResponse found = await AskAsync(calls, new() { Moment = MessageOf(moment) });
        PastPoint point = new(now.ClusterId, found.Revision, found.Entry, Stamp.TimeOf(found.UnixNanos));
        bool lostFraction = moment.Ago is null && moment.Time - point.Time >= TimeSpan.FromMilliseconds(1);
        if (!lostFraction)
            return point;

        // The member knows only whole seconds of that time. That is enough if nothing was written in this one.
        long last = found.Revision == found.Header.Revision ? found.Revision : await RevisionBeforeAsync(calls, point.Time!.Value.AddSeconds(1)) ?? found.Header.Revision;
        return last == found.Revision ? point with { Entry = 0, Time = moment.Time } : throw new AmbiguousTimeException(found.Revision, last);
    }

    private async Task<long?> RevisionBeforeAsync(ICallInvoker calls, DateTimeOffset time)
    {
        try
        {
            return (await AskAsync(calls, new() { Moment = MessageOf(time) })).Revision;
        }
        catch (CallException unknown) when (unknown.Code == StatusCode.OutOfRange)
        {
            return null;
        }
    }

    private async Task<RevisionAtResponse> AskAsync(ICallInvoker calls, RevisionAtRequest request)
    {
        RevisionAtResponse response = await calls.UnaryAsync(ClientMethod.Of(Routes.RevisionAt), request, link.Bounded, link.Cancellation);
        link.Checked(response.Header);
        return response;
    }

    /// <summary>A point of another cluster counts if this one was restored from that state or a later one.</summary>
    private async Task<PastPoint> RequireAncestorAsync(PastPoint point)
    {
        string doubt = $"{point} is a state of another cluster than this one, {HexId.Text(now.ClusterId)}. Only the archive can tell whether this one was restored from it";
        ArchivedRangeResponse found = await AskArchiveAsync(() => new() { Revision = point.Revision, Timeline = point.Cluster }, doubt, null);

        // An older member passes over the timeline in the request.
        return found.Timeline != 0 ? point : throw new UndoException($"{doubt}. This member is too old to look that up");
    }

    private async Task<ArchivedRangeResponse> AskArchiveAsync(Func<ArchivedRangeRequest> target, string problem, CallException? cause)
    {
        try
        {
            return await link.Endpoints.FirstAnswerAsync(calls => link.ReadArchiveAsync(calls, new(target()) { Key = keys.Hull.Key, IsPointOnly = true }));
        }
        catch (CallException refusal)
        {
            throw new UndoException($"{problem}. {HistoryCalls.Explain(refusal)}", cause);
        }
    }

    /// <summary>It is a refusal, so that the next endpoint is asked, which may know more.</summary>
    private sealed class AmbiguousTimeException(long first, long last) : CallException(
        StatusCode.OutOfRange, $"is ambiguous: the member knows that time only to the second, and it may be any revision from {first} to {last}. Type one of them");
}
