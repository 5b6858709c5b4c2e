using System.Collections.Concurrent;
using Google.Protobuf;
using Tenet.Client.Calls.Methods;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Proxy.Calls;

/// <summary>
/// Lets only callers with a login through. Without it, a stranger would pass the members' check of certificates with the proxy's. A token alone proves
/// nothing, because members take any while authentication is off.
/// </summary>
internal sealed class LoginGate(Upstream upstream, TimeProvider clock) : IMethodVisitor<Method>
{
    private const int LoginsMax = 16_384;

    /// <summary>A proof costs an entry in the members' log. While authentication stays on, they check each call themselves.</summary>
    private static readonly TimeSpan ProofLasts = TimeSpan.FromMinutes(1);

    private static readonly RangeRequest Probe = new() { Key = ByteString.CopyFromUtf8("a"), Serializable = true, CountOnly = true };

    private readonly ConcurrentDictionary<Caller, long> _provenAt = new();

    /// <summary>Gets the same method behind the gate. Everybody may try to log in.</summary>
    public Method Guard(Method method) => method.Path == AuthMethods.Authenticate.Path ? method : method.Accept(this);

    public Method VisitUnary<TRequest, TResponse>(UnaryMethod<TRequest, TResponse> method)
        where TRequest : class
        where TResponse : class => method with
        {
            Handler = async (request, context) =>
            {
                await AdmitAsync(context);
                return await method.Handler(request, context);
            },
            CursorHandler = async (request, context) =>
            {
                await AdmitAsync(context);
                return await method.AnswerAsync(request, context);
            },
        };

    public Method VisitServerStream<TRequest, TResponse>(ServerStreamMethod<TRequest, TResponse> method)
        where TRequest : class
        where TResponse : class => method with
        {
            Handler = async (request, output, context) =>
            {
                await AdmitAsync(context);
                await method.Handler(request, output, context);
            },
        };

    public Method VisitDuplex<TRequest, TResponse>(DuplexMethod<TRequest, TResponse> method)
        where TRequest : class => method with
        {
            Handler = async (requests, output, context) =>
            {
                try
                {
                    await AdmitAsync(context);
                }
                catch (RefusalException old) when (old.Message == EtcdErrors.InvalidAuthToken.Message || old.Message == EtcdErrors.AuthOldRevision.Message)
                {
                    // Only this code makes clients open the stream again, with a new login.
                    throw ProxyErrors.Forwarded(StatusCode.Unavailable, EtcdErrors.InvalidAuthToken.Message).ToException();
                }

                await method.Handler(requests, output, context);
            },
        };

    /// <exception cref="RefusalException">The caller has no login, or the members cannot tell.</exception>
    private async ValueTask AdmitAsync(CallContext context)
    {
        Caller caller = Caller.Of(context);
        if (_provenAt.TryGetValue(caller, out long provenAt) && clock.GetElapsedTime(provenAt) < ProofLasts)
            return;
        if (caller.IsAnonymous)
        {
            // With authentication, the members' own refusal makes a client with a password log in.
            await upstream.CallAsync(KvMethods.Range, Probe, caller, context.Cancellation);
            throw ProxyErrors.LoginNeeded.ToException();
        }

        long askedAt = clock.GetTimestamp();
        if (!await IsLoginAsync(caller, context.Cancellation))
            throw ProxyErrors.LoginNeeded.ToException();
        if (_provenAt.Count >= LoginsMax)
            _provenAt.Clear();
        _provenAt[caller] = askedAt;
    }

    /// <summary>One call tells both: members with authentication refuse a token that is not valid, and the others say that they have none.</summary>
    private async Task<bool> IsLoginAsync(Caller caller, CancellationToken cancellation)
    {
        try
        {
            return (await upstream.CallAsync(AuthMethods.AuthStatus, new AuthStatusRequest(), caller, cancellation)).Enabled;
        }
        catch (RefusalException refusal) when (refusal.Message == EtcdErrors.PermissionDenied.Message)
        {
            // etcd says that to a user who is not root.
            return true;
        }
    }
}
