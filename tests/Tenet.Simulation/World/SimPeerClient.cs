using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Server.Peers;
using Tenet.State.Members;

namespace Tenet.Simulation.Worlds;

/// <summary>Questions of one process to others. A cut link answers nothing, ever: the caller gives up after its timeout.</summary>
internal sealed class SimPeerClient(SimProcess process) : IPeerClient
{
    private static readonly TimeSpan DialTimeout = TimeSpan.FromSeconds(2);

    /// <summary>For a planted bug: changes the hashes that peers answer with.</summary>
    public Func<PeerHash, PeerHash>? ChangeHash { get; set; }

    /// <summary>For a planted bug: what a peer does that is asked to replace a member which it does not know.</summary>
    public Action<Server.Member, LostMember>? OnUnknownMember { get; set; }

    public Task<PeerMembership> GetMembersAsync(string url, CancellationToken cancellation) =>
        AskAsync(url, static (local, _) => Task.FromResult(new PeerMembership(local.ClusterId, local.Members.Members)), cancellation);

    public Task<PeerVersions> GetVersionsAsync(string url, CancellationToken cancellation) =>
        AskAsync(
            url,
            static (local, _) => Task.FromResult(new PeerVersions(Version.Parse(local.AnnouncedVersion), local.Members.ClusterVersion)),
            cancellation);

    public Task<bool> IsDowngradeEnabledAsync(string url, CancellationToken cancellation) =>
        AskAsync(url, static (local, token) => local.IsDowngradeEnabledAsync(token).AsTask(), cancellation);

    public Task<PeerHash> GetHashKvAsync(string url, ulong clusterId, long revision, CancellationToken cancellation) =>
        AskAsync(
            url,
            (local, _) => local.ClusterId == clusterId
                ? Task.FromResult(ChangeHash is { } change ? change(local.HashKv(revision)) : local.HashKv(revision))
                : throw new PeerRequestException($"{url} belongs to another cluster"),
            cancellation);

    public Task<long> RenewLeaseAsync(string url, long id, CancellationToken cancellation) => AskAsync(
        url,
        async (local, token) => await local.RenewLeaseAsync(id, token) is var ttl and not 0 ? ttl : throw EtcdErrors.LeaseNotFound.ToException(),
        cancellation);

    public Task<LeaseTimeToLiveResponse> GetLeaseAsync(string url, LeaseTimeToLiveRequest request, CancellationToken cancellation) =>
        AskAsync(url, async (local, token) => await local.GetLeaseAsync(request, token) ?? throw EtcdErrors.LeaseNotFound.ToException(), cancellation);

    public Task<IReadOnlyList<ClusterMember>> PromoteAsync(string url, ulong id, string? token, CancellationToken cancellation) =>
        AskAsync(url, (local, ended) => local.PromoteAsync(id, token, ended).AsTask(), cancellation);

    public Task<PeerReplacement> ReplaceAsync(string url, LostMember lost, CancellationToken cancellation) =>
        AskAsync(url, (local, ended) => ReplaceAtAsync(url, local, lost, ended), cancellation);

    public Task<PeerStanding> GetStandingAsync(string url, HealingPeer? asker, CancellationToken cancellation) =>
        AskAsync(url, (local, _) => Task.FromResult(local.Standing(asker)), cancellation);

    public Task RequestDatabaseAsync(string url, ulong memberId, ulong index, CancellationToken cancellation) => AskAsync(
        url,
        (local, _) =>
        {
            local.SendDatabase(memberId, index);
            return Task.FromResult(memberId);
        },
        cancellation);

    private async Task<PeerReplacement> ReplaceAtAsync(string url, IPeerService local, LostMember lost, CancellationToken cancellation)
    {
        try
        {
            return await local.ReplaceAsync(lost, cancellation);
        }
        catch (RefusalException refusal) when (refusal.Error == EtcdErrors.MemberNotFound && OnUnknownMember is { } planted)
        {
            planted(process.World.FindByUrl(url)!.Member!, lost);
            throw;
        }
    }

    private Task<T> AskAsync<T>(string url, Func<IPeerService, CancellationToken, Task<T>> question, CancellationToken cancellation)
    {
        World world = process.World;
        SimMember? target = world.FindByUrl(url);
        TaskCompletionSource<T> answer = new();
        cancellation.UnsafeRegister(static (source, token) => ((TaskCompletionSource<T>)source!).TrySetCanceled(token), answer);
        world.Trace.Add(world.Now, TraceKind.Question, process.Machine.Name, target?.Index ?? -1, 0, typeof(T).Name);
        if (target is null)
            answer.TrySetException(new PeerRequestException($"{url}: no such host") { IsUnsent = true });
        else
            world.After(world.Network.RequestDelay(process.Machine, target), () => Arrive(url, target, question, answer, cancellation));
        return answer.Task;
    }

    private void Arrive<T>(
        string url, SimMember target, Func<IPeerService, CancellationToken, Task<T>> question, TaskCompletionSource<T> answer, CancellationToken cancellation)
    {
        if (process.World.Network.IsCut(process.Machine, target) || answer.Task.IsCompleted)
            return;
        if (!process.World.Network.TryConnect(process.Machine, target))
        {
            process.World.After(DialTimeout, () => process.RunOnPool(() => answer.TrySetException(new PeerRequestException($"{url}: i/o timeout") { IsUnsent = true })));
            return;
        }

        if (target is { IsPaused: false, Process: { IsOver: false, Member: null, Transport.Announced: T announced } })
        {
            Return(target, () => answer.TrySetResult(announced));
            return;
        }

        if (target.Process is not { IsOver: false, Member: not null } other || other.Transport.Local is not { } local)
        {
            Return(target, () => answer.TrySetException(new PeerRequestException($"{url}: connection refused") { IsUnsent = true }));
            return;
        }

        void Ended() => Return(target, () => answer.TrySetException(new PeerRequestException($"{url}: connection reset")));
        other.OnEnd(Ended);
        other.RunOnPool(() => Invoke(local, question, cancellation).ContinueWith(
            task =>
            {
                other.ForgetEnding(Ended);
                Return(target, () => Complete(url, task, answer));
            },
            CancellationToken.None,
            TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default));
    }

    private static async Task<T> Invoke<T>(IPeerService local, Func<IPeerService, CancellationToken, Task<T>> question, CancellationToken cancellation) =>
        await question(local, cancellation);

    private void Return(SimMember from, Action answer)
    {
        World world = process.World;
        if (!world.Network.IsCut(from, process.Machine))
            world.After(world.Network.Delay(), () => process.RunOnPool(answer));
    }

    private static void Complete<T>(string url, Task<T> task, TaskCompletionSource<T> answer)
    {
        if (task.IsCompletedSuccessfully)
            answer.TrySetResult(task.Result);
        else if (task.Exception?.InnerException is RefusalException refusal)
            answer.TrySetException(refusal);
        else
            answer.TrySetException(new PeerRequestException($"{url}: {task.Exception?.InnerException?.Message ?? "canceled"}", task.Exception?.InnerException));
    }
}
