using System.Collections.Concurrent;
using Google.Protobuf;
using Tenet.Foundation;
using Tenet.Protocol.Accounting;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Server.Errors;
using Tenet.Server.Messages;
using Tenet.Server.Requests;
using Tenet.Server.Tasks;
using Tenet.State.Members;
using Tenet.State.Mvcc;

namespace Tenet.Server.Gate;

/// <summary>
/// Applies the table of <see cref="Routes"/> to every call: its largest body, checks 2 to 5 of docs/spec/api.md, 2.1, its right, and its line in the
/// audit log. A call that lasts is watched by <see cref="OpenCalls"/>.
/// </summary>
internal sealed class CallGate(
    LocalMember member, EngineState state, IHealing healing, MemberStore cluster, LeaderWatch leaderWatch, MemberRequests requests, OpenCalls open, FeatureHooks hooks)
{
    private const string ApiVersionHeader = "client-api-version";
    private const string LeaderHeader = "hasleader";
    private const int VersionsMax = 64;
    private const int VersionLengthMax = 64;

    private readonly ConcurrentDictionary<string, bool> _versions = new(StringComparer.Ordinal);
    private volatile Standing? _standing;

    /// <summary>What a transport asks before it reads a body.</summary>
    public IRoute LimitsOf(Route route) => new BodyLimit(route, requests.Access, hooks);

    /// <summary>Gives a method that is not the member's own, such as gRPC's health check, the limits of its row.</summary>
    public Method Limited(Method method) => method with { Route = LimitsOf(Routes.Others.Require(method.Path)) };

    /// <summary>A unary handler behind the checks.</summary>
    public Func<TRequest, CallContext, ValueTask<TResponse>> Unary<TRequest, TResponse>(Route route, Func<TRequest, CallContext, ValueTask<TResponse>> handler)
        where TRequest : class, IMessage
        where TResponse : class => Unary(route, handler, static response => new Answer<object>(response));

    /// <summary>A unary handler whose response may be a cursor, behind the checks.</summary>
    public Func<TRequest, CallContext, ValueTask<Answer<TResponse>>> WithCursor<TRequest, TResponse>(
        Route route, Func<TRequest, CallContext, ValueTask<Answer<TResponse>>> handler)
        where TRequest : class, IMessage
        where TResponse : class => Unary(route, handler, static answer => new Answer<object>(answer.Message, answer.Cursor));

    /// <summary>Runs a streaming handler behind the checks.</summary>
    /// <param name="route">Its row.</param>
    /// <param name="request">The only request; null for a stream of requests.</param>
    /// <param name="context">The call.</param>
    /// <param name="handler">The service.</param>
    public async Task Stream(Route route, IMessage? request, CallContext context, Func<CallContext, Task> handler)
    {
        bool isAudited = hooks.Calls?.Wants(route, request) == true;
        using OpenCalls.Call watched = open.Add(route, request, context);
        try
        {
            if (request is null && IsLearner(cluster.Current))
                await Task.Delay(LearnerRefusals.StreamDelay, member.Clock, context.Cancellation);
            Enter(route, context, "stream", request);
            bool needsLeader = RequireLeader(context);
            if (request is null)
                requests.Access.IdentifyEarly(context);
            if (isAudited)
                await hooks.Calls!.RecordBeforeAsync(route, request, context);
            if (route.IsCheckedAtGate)
                await requests.Access.RequireAsync(route.Right, context);
            await (needsLeader ? WithLeaderAsync(route, context, handler) : StreamAsync(handler(context)));
        }
        catch (Exception failure) when (Record(route, request, context, isAudited, failure))
        {
            // Not reached: the filter only records.
        }

        if ((context.Account.ShedReason ?? context.Account.Failure) is { } error)
            hooks.Calls?.RecordFailure(route, request, context, isAudited, error);
        else if (isAudited)
            await hooks.Calls!.RecordAnswerAsync(route, request, context, response: null);
    }

    /// <summary>Applies the row of a page, before its body is read.</summary>
    /// <param name="path">The page.</param>
    /// <param name="isQuery">True if the request changes nothing.</param>
    /// <param name="token">The caller's token; null for none.</param>
    /// <param name="connection">The caller's connection.</param>
    /// <param name="cancellation">Fires when the caller has gone.</param>
    /// <returns>The refusal; null if the page may be served.</returns>
    public async ValueTask<EtcdError?> AdmitPageAsync(string path, bool isQuery, string? token, ConnectionAccount connection, CancellationToken cancellation)
    {
        if (Routes.Others.Find(path) is not { } route)
            return null;
        try
        {
            if (route.Right != Right.Anyone)
                await requests.Access.RequireAsync(route.Right, token, account: null, cancellation);
        }
        catch (RefusalException refusal)
        {
            hooks.Calls?.RecordPage(path, connection, refusal.Error);
            return refusal.Error;
        }

        if (route.Audit != AuditClass.None && !isQuery)
            hooks.Calls?.RecordPage(path, connection, refusal: null);
        return null;
    }

    private bool IsAllowedForLearner(Route route, IMessage? request) => route.AtLearner switch
    {
        AtLearner.Served => true,
        AtLearner.IfSerializable => request is RangeRequest { Serializable: true },
        AtLearner.IfStandby => member.Options.IsStandby,
        _ => false,
    };

    private async Task WithLeaderAsync(Route route, CallContext context, Func<CallContext, Task> handler)
    {
        // Renewals need no disk, so a stalled member serves them as well as any other.
        bool outlastsStall = route == Routes.LeaseKeepAlive;
        if (leaderWatch.IsStalled && !outlastsStall)
            throw EtcdErrors.NoLeader.ToException();
        using LeaderWatch.Condition condition = leaderWatch.Open(outlastsStall, context.Cancellation);
        try
        {
            await StreamAsync(handler(new ConditionalCallContext(context, condition.Token)));
        }
        catch (Exception) when (condition.IsLost)
        {
            throw EtcdErrors.NoLeader.ToException();
        }
    }

    private Func<TRequest, CallContext, ValueTask<TResult>> Unary<TRequest, TResult>(
        Route route, Func<TRequest, CallContext, ValueTask<TResult>> handler, Func<TResult, Answer<object>> answerOf)
        where TRequest : class, IMessage =>
        async (request, context) =>
        {
            context.Account.Key = RequestStatistics.KeyOf(request);
            bool isAudited = hooks.Calls?.Wants(route, request) == true;
            using OpenCalls.Call? watched = route.IsEndless ? open.Add(route, request, context) : null;
            long startedAt = member.Clock.GetTimestamp();
            TResult result;
            try
            {
                // A member that refuses all else still says why. But without its database it knows no users, and would take everybody for root.
                if (!route.IsAlwaysAnswered || !healing.Database.IsOpen || state.Stopping)
                    Enter(route, context, "unary", request);
                RequireLeader(context);
                if (isAudited)
                    await hooks.Calls!.RecordBeforeAsync(route, request, context);
                result = await (route.IsCheckedAtGate ? requests.Access.CallAsync(route, handler, request, context) : handler(request, context));
            }
            catch (Exception failure) when (Record(route, request, context, isAudited, failure) || Observe(failure, request, context, startedAt))
            {
                throw requests.Stepped.Report((CorruptionException)failure);
            }

            if (isAudited)
                await hooks.Calls!.RecordAnswerAsync(route, request, context, answerOf(result).Message);
            RequestStatistics.LogIfNotable(member, context, startedAt, request, answerOf(result), failure: null);
            return result;
        };

    /// <returns>False. As a filter it spares a second throw.</returns>
    private bool Record(Route route, IMessage? request, CallContext context, bool isAudited, Exception failure)
    {
        hooks.Calls?.RecordFailure(route, request, context, isAudited, context.Account.ShedReason ?? ErrorOf(failure));
        return false;
    }

    /// <summary>What a handler's exception tells the caller, as far as the audit log needs it.</summary>
    private static EtcdError ErrorOf(Exception failure) => failure switch
    {
        RefusalException refusal => refusal.Error,
        CorruptionException => MemberErrors.Damaged,
        _ => EtcdErrors.RequestCanceled,
    };

    /// <summary>Logs a failure if the call was slow.</summary>
    /// <returns>True if the call has met damage.</returns>
    private bool Observe(Exception failure, IMessage request, CallContext context, long startedAt)
    {
        RequestStatistics.LogIfNotable(member, context, startedAt, request, default, failure);
        return failure is CorruptionException;
    }

    private async Task StreamAsync(Task handling)
    {
        try
        {
            await handling;
        }
        catch (CorruptionException damage)
        {
            throw requests.Stepped.Report(damage);
        }
        catch (ViewRevokedException)
        {
            throw LimitErrors.RevisionLost.ToException();
        }
    }

    private void Enter(Route route, CallContext context, string type, IMessage? request)
    {
        if (state.Stopping)
            throw EtcdErrors.Stopped.ToException();
        if (state.Forks.IsOutnumbered)
            throw MemberErrors.Forked.ToException();
        if (!healing.Serves)
            throw healing.Refusal.ToException();
        ClusterView members = cluster.Current;
        if (members.ClusterVersion is null)
            throw EtcdErrors.NotCapable.ToException();

        string version = context.RequestHeader(ApiVersionHeader) ?? "unknown";
        if (IsLearner(members) && !IsAllowedForLearner(route, request))
            throw (request is null ? MemberErrors.StreamNeedsVoter : LearnerRefusals.OfCall(version, members.ClusterVersion)).ToException();
        if (version.Contains('\uFFFD', StringComparison.Ordinal))
            throw EtcdErrors.InvalidClientApiVersion.ToException();
        member.Metrics.ClientRequests.With(type, LabelOf(version)).Increment();
    }

    /// <summary>Any caller can send any version, and a series of a metric stays forever.</summary>
    private string LabelOf(string version) =>
        _versions.ContainsKey(version) || (version.Length <= VersionLengthMax && _versions.Count < VersionsMax && _versions.GetOrAdd(version, true)) ? version : "other";

    /// <summary>Looked up once for each membership, not for each call.</summary>
    private bool IsLearner(ClusterView members)
    {
        if (_standing is not { } standing || !ReferenceEquals(standing.Members, members))
            _standing = standing = new Standing(members, members.Find(member.MemberId) is { IsLearner: true });
        return standing.IsLearner;
    }

    /// <returns>True if the caller requires a leader.</returns>
    private bool RequireLeader(CallContext context)
    {
        if (context.RequestHeader(LeaderHeader) != "true")
            return false;
        return !leaderWatch.IsLeaderless ? true : throw EtcdErrors.NoLeader.ToException();
    }

    private sealed record Standing(ClusterView Members, bool IsLearner);
}
