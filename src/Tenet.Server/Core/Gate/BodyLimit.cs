using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Server.Messages;
using Tenet.Server.Requests;
using Tenet.State.Auth;

namespace Tenet.Server.Gate;

/// <summary>
/// The gate's answer before a body is read. A caller without a login may send only a small message. That is read, so that the call gets etcd's errors
/// in etcd's order.
/// </summary>
internal sealed class BodyLimit(Route route, Authorization access, FeatureHooks hooks) : IRoute
{
    public int BodyBytesMax(CallContext context) => DenialOf(context) is null ? route.BodyBytesMax : IRoute.BodyBytesMin;

    public EtcdError TooLarge(CallContext context)
    {
        EtcdError refusal = DenialOf(context) ?? EtcdErrors.RequestTooLarge;
        hooks.Calls?.RecordFailure(route, request: null, context, isAudited: true, refusal);
        return refusal;
    }

    /// <summary>Only the login counts here. A role may have been granted by an entry that this member has yet to apply.</summary>
    private EtcdError? DenialOf(CallContext context)
    {
        if (route.Right == Right.Anyone || !access.IsOn || !access.TryIdentify(context, out AuthIdentity who))
            return null;
        return who.IsNobody && Authorization.TokenOf(context) is not null ? EtcdErrors.InvalidAuthToken : access.Check(Right.User, who);
    }
}
