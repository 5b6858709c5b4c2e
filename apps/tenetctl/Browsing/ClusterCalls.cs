using System.Globalization;
using System.Runtime.CompilerServices;
using Google.Protobuf.Reflection;
using Tenet.Client;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Ctl.Connection;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Ctl.Browsing;

/// <summary>Makes the page's calls over gRPC, with one identity. Messages are protobuf bytes.</summary>
/// <param name="calls">The connections to the cluster.</param>
/// <param name="options">The identity's headers, and the time limit of an ordinary call.</param>
internal sealed class ClusterCalls(ClientInvoker calls, CallOptions options)
{
    /// <summary>Methods that may take minutes in a large database.</summary>
    private static readonly HashSet<string> LongMethods = ["Defragment", "Compact", "Hash", "HashKV", "DeleteRange", "Space"];

    public ICallInvoker Invoker => calls;

    public CallOptions Options => options;

    /// <summary>The largest request that the connections send.</summary>
    public int SendBytesMax => calls.SendBytesMax;

    /// <summary>Gets the same calls for one member, at the first of its client URLs that answers.</summary>
    /// <param name="id">The member's ID, in decimal.</param>
    /// <param name="cancellation">Ends the search.</param>
    /// <exception cref="CallException">There is no such member, or it cannot be reached.</exception>
    public async Task<ClusterCalls> AtMemberAsync(string id, CancellationToken cancellation)
    {
        MemberListResponse list = await calls.UnaryAsync(ClusterMethods.MemberList, new MemberListRequest(), options, cancellation);
        Member member = list.Members.FirstOrDefault(one => one.ID.ToString(CultureInfo.InvariantCulture) == id)
            ?? throw new CallException(StatusCode.NotFound, "There is no such member.");
        if (member.ClientURLs.Count == 0)
            throw new CallException(StatusCode.Unavailable, "the member has no client URL yet");
        string[] urls = [.. member.ClientURLs.Where(url => !calls.ExposesLogin(url, options))];
        if (urls.Length == 0)
            throw new CallException(StatusCode.FailedPrecondition, CallErrors.NoTls(member.ClientURLs[0]));
        foreach (string url in urls.SkipLast(1))
        {
            ClusterCalls candidate = new(calls.AtListed(url), options);
            if (await candidate.FindObstacleAsync(cancellation) is null)
                return candidate;
        }

        return new ClusterCalls(calls.AtListed(urls[^1]), options);
    }

    /// <exception cref="CallException">The call has failed.</exception>
    public async Task<byte[]> UnaryAsync(MethodDescriptor method, byte[] request, CancellationToken cancellation)
    {
        CallOptions limit = LongMethods.Contains(method.Name) ? await WithoutLimitAsync(cancellation) : options;
        return await calls.UnaryAsync(MethodOf(method), request, limit, cancellation);
    }

    /// <summary>The responses of a stream, which has no time limit.</summary>
    /// <exception cref="CallException">The call has failed.</exception>
    public async IAsyncEnumerable<byte[]> StreamAsync(MethodDescriptor method, IReadOnlyList<byte[]> requests, [EnumeratorCancellation] CancellationToken cancellation)
    {
        CallOptions unlimited = await WithoutLimitAsync(cancellation);
        if (!method.IsClientStreaming)
        {
            await foreach (byte[] response in calls.ServerStreamAsync(MethodOf(method), requests[0], unlimited, cancellation))
                yield return response;
            yield break;
        }

        await using IDuplexCall<byte[], byte[]> call = calls.Duplex(MethodOf(method), unlimited, cancellation);
        foreach (byte[] request in requests)
            await call.WriteAsync(request, cancellation);
        await call.CompleteAsync();
        while (await call.ReadAsync(cancellation) is { } response)
            yield return response;
    }

    private static ClientMethod<byte[], byte[]> MethodOf(MethodDescriptor method) => new($"/{method.Service.FullName}/{method.Name}", PageJson.Codec, PageJson.Codec);

    /// <summary>A call without a time limit would wait forever for a cluster that is down, so a short call goes first. It also renews an expired token.</summary>
    private async Task<CallOptions> WithoutLimitAsync(CancellationToken cancellation) =>
        await FindObstacleAsync(cancellation) is { } obstacle ? throw obstacle : options with { Timeout = null };

    /// <returns>Null if a member answers, even with a refusal.</returns>
    private async Task<CallException?> FindObstacleAsync(CancellationToken cancellation)
    {
        try
        {
            await calls.UnaryAsync(MaintenanceMethods.Status, new StatusRequest(), options, cancellation);
            return null;
        }
        catch (CallException failure)
        {
            return failure is UnavailableException ? failure : null;
        }
    }
}
