using System.Collections.Concurrent;
using Google.Protobuf;
using Tenet.Foundation;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Server.Messages;
using Tenet.Server.Tasks;
using Tenet.State.Members;

namespace Tenet.Server.Services;

/// <summary>Runs the checks that every call passes before it reaches its service: checks 2 to 5 of docs/spec/api.md, 2.1, in that order.</summary>
internal sealed class CallGate(LocalMember member, MemberStore cluster, LeaderWatch leaderWatch)
{
    private const string ApiVersionHeader = "client-api-version";
    private const string LeaderHeader = "hasleader";
    private const int VersionsMax = 64;
    private const int VersionLengthMax = 64;

    private readonly ConcurrentDictionary<string, bool> _versions = new(StringComparer.Ordinal);
    private volatile Standing? _standing;

    /// <summary>The refusal for a call that needs damaged data. Clients try another member after this code.</summary>
    public static EtcdError Damaged { get; } = new(StatusCode.Unavailable, "etcdserver: the database of this member is damaged; use another member");

    /// <summary>A unary handler behind the checks.</summary>
    public Func<TRequest, CallContext, ValueTask<TResponse>> Unary<TRequest, TResponse>(Func<TRequest, CallContext, ValueTask<TResponse>> handler)
        where TRequest : class, IMessage
        where TResponse : class =>
        async (request, context) =>
        {
            Enter(context, "unary", request is StatusRequest or RangeRequest { Serializable: true });
            RequireLeader(context);
            long startedAt = member.Clock.GetTimestamp();
            TResponse response;
            try
            {
                response = await handler(request, context);
            }
            catch (CorruptionException damage) when (Report(damage))
            {
                throw Damaged.ToException();
            }

            TimeSpan took = member.Clock.GetElapsedTime(startedAt);
            if (took > member.Options.WarningUnaryRequestDuration)
                RequestStatistics.Log(member, context, took, request, response);
            return response;
        };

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

    /// <summary>Tells the healing of damage that a call has found.</summary>
    /// <returns>True if another member can answer. Otherwise the client gets the damage itself.</returns>
    private bool Report(CorruptionException damage)
    {
        member.Healing.ReportDamage(damage.Message);
        return member.Options.SelfHeal && cluster.Current.Members.Count > 1;
    }

    private async Task StreamAsync(Task handling)
    {
        try
        {
            await handling;
        }
        catch (CorruptionException damage) when (Report(damage))
        {
            throw Damaged.ToException();
        }
    }

    private void Enter(CallContext context, string type, bool allowedForLearner)
    {
        if (member.State.Stopping)
            throw EtcdErrors.Stopped.ToException();
        if (!member.Healing.Serves)
            throw Damaged.ToException();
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
