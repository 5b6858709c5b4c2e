using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Client.Past.Changes;
using Tenet.Client.Past.Selecting;
using Tenet.Foundation.Text;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Client.Past.Reading;

/// <summary>How one command or request reaches a cluster, as its user. It sees to it that all answers come from the same cluster.</summary>
/// <param name="calls">Any member.</param>
/// <param name="bounded">The options of each call. They have a timeout.</param>
/// <param name="cancellation">Ends all work.</param>
internal sealed class ClusterLink(ICallInvoker calls, CallOptions bounded, CancellationToken cancellation)
{
    public ICallInvoker Calls => calls;

    public CallOptions Bounded => bounded;

    public CancellationToken Cancellation => cancellation;

    /// <summary>Each endpoint by itself. Members differ in what they remember, in their archive, their disk space and their version.</summary>
    public IReadOnlyList<ICallInvoker> Endpoints { get => field ?? [calls]; init; }

    /// <summary>Any member first, so that an endpoint which is down costs no time, and then each of several.</summary>
    public IEnumerable<ICallInvoker> AnyThenEach => Endpoints.Count > 1 ? Endpoints.Prepend(calls) : [calls];

    /// <summary>Gets what is going on, many times a second. The text may quote a member.</summary>
    public Action<string> Progress { get; init; } = static _ => { };

    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Null if long lists may go to temporary files.</summary>
    public MemoryAllowance? Allowance { get; init; }

    /// <summary>How many single keys are read at a time. Each may be large.</summary>
    public int ReadsAtOnce => Allowance is null ? 16 : 2;

    /// <summary>True if a member without a majority may say what the present is.</summary>
    public bool IsSerializable { get; init; }

    /// <summary>0 until a member has answered.</summary>
    public ulong ClusterId { get; private set; }

    /// <exception cref="CallException">The call failed.</exception>
    public Task<TResponse> CallAsync<TRequest, TResponse>(ClientMethod<TRequest, TResponse> method, TRequest request)
        where TRequest : class
        where TResponse : class
        => calls.UnaryAsync(method, request, bounded, cancellation);

    /// <summary>Gets the cluster's ID and its current revision. An empty transaction needs no permission for any key.</summary>
    /// <exception cref="CallException">The call failed.</exception>
    public async Task<ResponseHeader> HeaderAsync(KeySelector keys)
    {
        try
        {
            return Checked((await CallAsync(KvMethods.Range, new() { Key = keys.Hull.Key, CountOnly = true, Serializable = IsSerializable })).Header);
        }
        catch (CallException refusal) when (refusal.Code == StatusCode.PermissionDenied)
        {
            // A member answers an empty transaction by itself, so the list of members makes it catch up first.
            await CallAsync(ClusterMethods.MemberList, new() { Linearizable = true });
            return Checked((await CallAsync(KvMethods.Txn, new TxnRequest())).Header);
        }
    }

    /// <summary>
    /// Reads at any member, and if the result has gaps, at each until one gives it whole. A member asks its peers for what it lacks, but an older
    /// one neither asks nor tells.
    /// </summary>
    /// <returns>The first result, unless a later one is whole.</returns>
    public async Task<T> ReadWholeAsync<T>(Func<ClusterLink, Task<T>> read, Func<T, bool> isWhole)
        where T : class, IDisposable
    {
        T first = await read(this);
        if (Endpoints.Count < 2 || isWhole(first))
            return first;
        foreach (ICallInvoker member in Endpoints)
        {
            try
            {
                T other = await read(At(member));
                if (isWhole(other))
                {
                    first.Dispose();
                    return other;
                }

                other.Dispose();
            }
            catch (Exception failure) when (failure is CallException or UndoException)
            {
                // The first result says what it lacks.
            }
            catch
            {
                first.Dispose();
                throw;
            }
        }

        return first;
    }

    /// <exception cref="UndoException">The header is of another cluster than the earlier ones.</exception>
    public ResponseHeader Checked(ResponseHeader header)
    {
        if (ClusterId != 0 && ClusterId != header.ClusterId)
            throw new UndoException($"the endpoints belong to two clusters, {HexId.Text(ClusterId)} and {HexId.Text(header.ClusterId)}. Name the members of one");
        ClusterId = header.ClusterId;
        return header;
    }

    private ClusterLink At(ICallInvoker member) =>
        new(member, bounded, cancellation) { Progress = Progress, Time = Time, Allowance = Allowance, IsSerializable = IsSerializable, ClusterId = ClusterId };
}
