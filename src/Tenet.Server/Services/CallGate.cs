using System.Collections.Concurrent;
using Google.Protobuf;
using Tenet.Foundation;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Errors;
using Tenet.Server.Messages;
using Tenet.Server.Requests;
using Tenet.Server.Tasks;
using Tenet.State.Members;
using Tenet.State.Mvcc;

namespace Tenet.Server.Services;

/// <summary>Runs the checks that every call passes before it reaches its service: checks 2 to 5 of docs/spec/api.md, 2.1, in that order.</summary>
internal sealed class CallGate(LocalMember member, EngineState state, IHealingPermits healing, MemberStore cluster, LeaderWatch leaderWatch, SteppedReads reads)
{
    private const string ApiVersionHeader = "client-api-version";
    private const string LeaderHeader = "hasleader";
    private const int VersionsMax = 64;
    private const int VersionLengthMax = 64;

    private readonly ConcurrentDictionary<string, bool> _versions = new(StringComparer.Ordinal);
    private volatile Standing? _standing;

    /// <summary>A unary handler behind the checks.</summary>
    public Func<TRequest, CallContext, ValueTask<TResponse>> Unary<TRequest, TResponse>(Func<TRequest, CallContext, ValueTask<TResponse>> handler)
        where TRequest : class, IMessage
        where TResponse : class => Unary(handler, static response => new Answer<object>(response));

    /// <summary>A unary handler whose response may be a cursor, behind the checks.</summary>
    public Func<TRequest, CallContext, ValueTask<Answer<TResponse>>> WithCursor<TRequest, TResponse>(Func<TRequest, CallContext, ValueTask<Answer<TResponse>>> handler)
        where TRequest : class, IMessage
        where TResponse : class => Unary(handler, static answer => new Answer<object>(answer.Message, answer.Cursor));

    /// <summary>A streaming handler behind the checks.</summary>
    public async Task Stream(CallContext context, bool allowedForLearner, Func<CallContext, Task> handler)
    {
        Enter(context, "stream", allowedForLearner);
        if (!RequireLeader(context))
        {
            await StreamAsync(handler(context));
            return;
        }

        using LeaderWatch.Condition condition = leaderWatch.Open(context.Cancellation);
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
        Func<TRequest, CallContext, ValueTask<TResult>> handler, Func<TResult, Answer<object>> answerOf)
        where TRequest : class, IMessage =>
        async (request, context) =>
        {
            context.Account.Key = RequestStatistics.KeyOf(request);
            Enter(context, "unary", request is StatusRequest or RangeRequest { Serializable: true } or TopRequest or SpaceRequest or EventsRequest or DisconnectRequest);
            RequireLeader(context);
            long startedAt = member.Clock.GetTimestamp();
            TResult result;
            try
            {
                result = await handler(request, context);
            }
            catch (Exception failure) when (Observe(failure, request, context, startedAt))
            {
                throw MemberErrors.Damaged.ToException();
            }

            RequestStatistics.LogIfNotable(member, context, startedAt, request, answerOf(result), failure: null);
            return result;
        };

    /// <summary>Logs a failure if the call was slow, and reports damage.</summary>
    /// <returns>True if the caller is to be sent to another member.</returns>
    private bool Observe(Exception failure, IMessage request, CallContext context, long startedAt)
    {
        RequestStatistics.LogIfNotable(member, context, startedAt, request, default, failure);
        return failure is CorruptionException damage && reads.Report(damage);
    }

    private async Task StreamAsync(Task handling)
    {
        try
        {
            await handling;
        }
        catch (CorruptionException damage) when (reads.Report(damage))
        {
            throw MemberErrors.Damaged.ToException();
        }
        catch (ViewRevokedException)
        {
            throw LimitErrors.RevisionLost.ToException();
        }
    }

    private void Enter(CallContext context, string type, bool allowedForLearner)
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
        if (!allowedForLearner && IsLearner(members))
            throw EtcdErrors.NotSupportedForLearner.ToException();

        string version = context.RequestHeader(ApiVersionHeader) ?? "unknown";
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
