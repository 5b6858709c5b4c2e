using Google.Protobuf;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Hosting;

/// <summary>The gRPC side of the peer URLs. No member calls it, but Bitnami's chart lists the members there before each upgrade.</summary>
internal static class PeerPortMethods
{
    /// <summary>
    /// The list needs no login, because <c>/members</c> of the same port has it too. So no password can be tried here. etcdctl with a password goes on
    /// without a token only after this one refusal.
    /// </summary>
    public static IReadOnlyList<Method> Of(Server.Member member)
    {
        return
        [
            Unary(Routes.MemberList, member.Cluster.MemberListAsync),
            Unary(Routes.Authenticate, static (_, _) => ValueTask.FromException<AuthenticateResponse>(EtcdErrors.AuthNotEnabled.ToException())),
        ];

        Method Unary<TRequest, TResponse>(Route<TRequest, TResponse> route, Func<TRequest, CallContext, ValueTask<TResponse>> handler)
            where TRequest : class, IMessage<TRequest>, new()
            where TResponse : class, IMessage<TResponse>, new() =>
            new UnaryMethod<TRequest, TResponse>(route.Path, ProtobufCodec<TRequest>.Instance, ProtobufCodec<TResponse>.Instance, handler) { Route = member.Gate.LimitsOf(route) };
    }
}
