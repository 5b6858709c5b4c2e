using Google.Protobuf;
using Tenet.Protocol.Calls;
using Tenet.Server.Services;

namespace Tenet.Server.Tests.Support;

/// <summary>Calls a member where a transport does: at the method table, before the gate.</summary>
internal static class MemberCalls
{
    public static ValueTask<TResponse> CallAsync<TRequest, TResponse>(this Member member, Route<TRequest, TResponse> route, TRequest request, CallContext call)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new() =>
        ((UnaryMethod<TRequest, TResponse>)MethodOf(member, route)).Handler(request, call);

    public static Task CallAsync<TRequest, TResponse>(this Member member, Route<TRequest, TResponse> route, TRequest request, IResponseWriter<TResponse> responses, CallContext call)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new() =>
        ((ServerStreamMethod<TRequest, TResponse>)MethodOf(member, route)).Handler(request, responses, call);

    private static Method MethodOf(Member member, Route route) => ServiceMethods.All(member).Single(method => method.Path == route.Path);
}
