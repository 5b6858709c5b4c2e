using Google.Protobuf;
using Tenet.Foundation;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Text;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Membershippb;
using Tenet.Server.Apply;
using Tenet.Server.Errors;
using Tenet.Server.Healing;
using Tenet.Server.Messages;
using Tenet.Server.Requests;
using Tenet.Server.Tasks;
using Tenet.Server.Telemetry;
using Tenet.State.Alarms;
using Tenet.State.Apply;
using Tenet.State.Backends;
using Tenet.State.Members;
using Tenet.State.Mvcc;
using DowngradeInfo = Tenet.Protocol.Etcdserverpb.DowngradeInfo;

namespace Tenet.Server.Services;

/// <summary>etcdserverpb.Maintenance (docs/spec/api.md, 2.6). All but alarms concern this member alone.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class MaintenanceService
{
    private const int SnapshotChunkBytes = 32 * 1024;

    private readonly LocalMember _member;
    private readonly EngineState _state;
    private readonly HealingStatus _healing;
    private readonly MemberData _data;
    private readonly MemberRequests _requests;
    private readonly FeatureHooks _hooks;
    private readonly DefragmentationLoop _defragmentation;

    internal MaintenanceService(
        LocalMember member, EngineState state, HealingStatus healing, MemberData data, MemberRequests requests, DefragmentationLoop defragmentation, FeatureHooks hooks)
    {
        _hooks = hooks;
        _member = member;
        _state = state;
        _healing = healing;
        _data = data;
        _requests = requests;
        _defragmentation = defragmentation;
    }

    /// <summary>Called when the member starts or stops serving, for load balancers. Set once, before the first call.</summary>
    public Action<bool>? ServingChanged { get; set; }

    /// <summary>Gets this member's status. Needs no consensus.</summary>
    public ValueTask<StatusResponse> Status(StatusRequest request, CallContext context) =>
        _requests.Access.CallAsync(Routes.Status, StatusAsync, request, context);

    internal ValueTask<StatusResponse> StatusAsync(StatusRequest request, CallContext context)
    {
        StatusResponse response = StatusFromMemory();
        response.StorageVersion = _data.StorageVersion.Detect()?.ToString(3) ?? "";
        return new(response);
    }

    /// <summary>All but the storage version, which is read from the database.</summary>
    internal StatusResponse StatusFromMemory()
    {
        (long size, long inUse) = _data.Sizes;
        StatusResponse response = new()
        {
            Header = _requests.Headers.New(),
            Version = MemberOptions.ServerVersion,
            DbSize = size,
            DbSizeInUse = inUse,
            DbSizeQuota = _member.Options.QuotaBackendBytes == 0 ? Quota.DefaultBytes : _member.Options.QuotaBackendBytes,
            Leader = _state.Lead,
            RaftIndex = _state.CommittedIndex,
            RaftTerm = _state.Term,
            RaftAppliedIndex = _state.AppliedIndex,
            IsLearner = _data.Members.Current.Find(_member.MemberId) is { IsLearner: true },
            DowngradeInfo = new DowngradeInfo
            {
                Enabled = _data.Members.Current.Downgrade.Enabled,
                TargetVersion = _data.Members.Current.Downgrade.TargetVersion,
            },
        };
        if (response.Leader == 0)
            response.Errors.Add(EtcdErrors.NoLeader.Message);
        foreach (Alarm alarm in _data.Alarms.All)
            response.Errors.Add($"memberID:{alarm.MemberId} alarm:{AlarmNames.Of(alarm.Type)} ");
        if (_hooks.Calls is { Refuses: true })
            response.Errors.Add(LimitErrors.NotAudited.Message);
        response.Errors.AddRange(_state.Forks.Lines);
        response.Errors.AddRange(_hooks.OtherForks());
        response.Errors.AddRange(_healing.StatusLines());
        return response;
    }

    /// <summary>Lists, raises or clears alarms, through the log.</summary>
    public async ValueTask<AlarmResponse> Alarm(AlarmRequest request, CallContext context)
    {
        await _requests.Access.RequireAsync(request.Action == AlarmRequest.Types.AlarmAction.Get ? Routes.Alarm.Right : Right.Root, context);
        Admission.Check(request).ThrowIfRefused();
        var response = (AlarmResponse)await _requests.ReplicateAsync("Alarm", new InternalRaftRequest { Alarm = request }, context);
        response.Header = _requests.Headers.Fill(response.Header);
        return response;
    }

    /// <summary>
    /// Validates, enables or cancels a downgrade of the cluster by one minor version. Unlike etcd, it refuses targets below 3.5: a 3.5 member exits
    /// when it learns of an older cluster version.
    /// </summary>
    public ValueTask<DowngradeResponse> Downgrade(DowngradeRequest request, CallContext context) =>
        _requests.Access.CallAsync(Routes.Downgrade, DowngradeAsync, request, context);

    internal async ValueTask<DowngradeResponse> DowngradeAsync(DowngradeRequest request, CallContext context)
    {
        switch (request.Action)
        {
            case DowngradeRequest.Types.DowngradeAction.Validate:
                await RequireDowngradableAsync(request.Version, context);
                break;
            case DowngradeRequest.Types.DowngradeAction.Enable:
                Version target = await RequireDowngradableAsync(request.Version, context);
                DowngradeInfoSetRequest enable = new() { Enabled = true, Ver = target.ToString(3) };
                await _requests.ReplicateAsync("Downgrade", new InternalRaftRequest { DowngradeInfoSet = enable }, context);
                break;
            case DowngradeRequest.Types.DowngradeAction.Cancel:
                await CancelDowngradeAsync(context);
                break;
            default:
                throw EtcdErrors.UnknownMethod.ToException();
        }

        return new DowngradeResponse { Header = _requests.Headers.New(), Version = _data.Members.Current.ClusterVersion?.ToString(2) ?? "" };
    }

    /// <summary>Hands leadership to another voter, as leader, and waits until it leads.</summary>
    public ValueTask<MoveLeaderResponse> MoveLeader(MoveLeaderRequest request, CallContext context) =>
        _requests.Access.CallAsync(Routes.MoveLeader, MoveLeaderAsync, request, context);

    internal async ValueTask<MoveLeaderResponse> MoveLeaderAsync(MoveLeaderRequest request, CallContext context)
    {
        if (!_state.IsLeader)
            throw EtcdErrors.NotLeader.ToException();
        if (await _requests.Leadership.ChooseAsync(new(request.TargetID), context.Cancellation) is { } refusal)
            throw refusal.ToException();
        return new MoveLeaderResponse();
    }

    /// <summary>
    /// Rewrites the backend's file without its free pages. Reads and writes go on meanwhile. Once begun it goes on to its end, whether or not
    /// the caller waits.
    /// </summary>
    public ValueTask<DefragmentResponse> Defragment(DefragmentRequest request, CallContext context) =>
        _requests.Access.CallAsync(Routes.Defragment, DefragmentAsync, request, context);

    internal async ValueTask<DefragmentResponse> DefragmentAsync(DefragmentRequest request, CallContext context)
    {
        _member.Log.Info("starting defragment");
        if (_member.Options.StopServingOnDefragmentation)
            TellServing(false);
        try
        {
            await RewriteAsync(context);
        }
        finally
        {
            TellServing(true);
        }

        _member.Log.Info("finished defragment");
        return new DefragmentResponse();
    }

    private async ValueTask RewriteAsync(CallContext context)
    {
        await _requests.WaitAsync(_requests.Commits.CommitAsync(), context);
        DefragmentationDemand demand = _defragmentation.Demand();
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.Cancellation, _member.StoppingToken);
        try
        {
            await demand.Done.WaitAsync(ended.Token);
        }
        catch (OperationCanceledException)
        {
            demand.Leave();
            if (_state.Stopping)
                throw EtcdErrors.Stopped.ToException();
            throw;
        }
        catch (IOException failure)
        {
            _member.Log.Warn("failed to defragment", new LogField("error", failure));
            throw MemberErrors.DefragmentationFailed(failure.Message).ToException();
        }
    }

    /// <summary>Several calls may defragment at a time. As in etcd, the first one that ends sets the status back to serving.</summary>
    private void TellServing(bool serving)
    {
        LogField service = new("service", "");
        if (serving)
            _member.Log.Info("grpc service status changed", service, new LogField("status", "SERVING"));
        else
            _member.Log.Warn("grpc service status changed", service, new LogField("status", "NOT_SERVING"), new LogField("reason", "defrag is active"));
        ServingChanged?.Invoke(serving);
    }

    /// <summary>A checksum over the whole backend.</summary>
    public ValueTask<HashResponse> Hash(HashRequest request, CallContext context) =>
        _requests.Access.CallAsync(Routes.Hash, HashAsync, request, context);

    internal async ValueTask<HashResponse> HashAsync(HashRequest request, CallContext context)
    {
        long startedAt = _member.Clock.GetTimestamp();
        await _requests.WaitAsync(_requests.Commits.CommitAsync(), context);
        ResponseHeader header = _requests.Headers.New();
        uint hash = await _requests.WholeReads.RunAsync(_data.Backend.Hash, context.Account, context.Cancellation);
        HashResponse response = new() { Header = header, Hash = hash };
        _member.Metrics.HashDuration.Observe(_member.Clock.GetElapsedTime(startedAt).TotalSeconds);
        return response;
    }

    /// <summary>A checksum over the history of keys up to a revision.</summary>
    public ValueTask<HashKVResponse> HashKv(HashKVRequest request, CallContext context) =>
        _requests.Access.CallAsync(Routes.HashKv, HashKvAsync, request, context);

    internal async ValueTask<HashKVResponse> HashKvAsync(HashKVRequest request, CallContext context)
    {
        long startedAt = _member.Clock.GetTimestamp();
        Outcome<HashKvResult> outcome = await _requests.WholeReads.RunAsync(() => _data.Store.HashKv(request.Revision), context.Account, context.Cancellation);
        if (outcome.IsRefused)
            throw outcome.Error.ToException();
        _member.Metrics.HashKvDuration.Observe(_member.Clock.GetElapsedTime(startedAt).TotalSeconds);
        return new HashKVResponse
        {
            Header = _requests.Headers.New(),
            Hash = outcome.Response.Hash,
            CompactRevision = outcome.Response.CompactRevision,
            HashRevision = outcome.Response.Revision,
        };
    }

    /// <summary>The backend's file as of now, in chunks, and then its SHA-256 if the file is sound. Holds one chunk at a time, however large the file is.</summary>
    public async Task Snapshot(SnapshotRequest request, IResponseWriter<SnapshotResponse> responses, CallContext context)
    {
        await _requests.Access.RequireAsync(Routes.Snapshot.Right, context);
        await SnapshotAsync(request, responses, context);
    }

    internal async Task SnapshotAsync(SnapshotRequest request, IResponseWriter<SnapshotResponse> responses, CallContext context)
    {
        try
        {
            await SendSnapshotAsync(responses, context);
        }
        catch (CorruptionException damage)
        {
            // Not the refusal of other calls: etcdctl would repeat the call after that code for as long as the damage lasts.
            _ = _requests.Stepped.Report(damage);
            throw MemberErrors.SnapshotDamaged.ToException();
        }
    }

    /// <summary>Others find damage that the image does not show, such as a free page that the disk cannot read.</summary>
    private void RefuseIfDamaged()
    {
        if (_healing.Database.IsDamaged)
            throw MemberErrors.SnapshotDamaged.ToException();
    }

    private async Task SendSnapshotAsync(IResponseWriter<SnapshotResponse> responses, CallContext context)
    {
        RefuseIfDamaged();

        // The file has at least this revision.
        context.Account.Revision = _data.Store.CurrentRevision;
        long startedAt = _member.Clock.GetTimestamp();
        string version = _data.StorageVersion.Stored;
        await _requests.WaitAsync(_requests.Commits.CommitAsync(), context);
        using BackendImage image = _data.Backend.OpenImage();
        using SnapshotGuard guard = new(_member, _data.Backend, context.Account);
        await _requests.WholeReads.RunAsync(image.Verify, context.Account, context.Cancellation);
        await using SnapshotDigest hash = new(_requests.Completions, context.Account);
        string size = ByteCounts.Format(image.Length);
        _member.Log.Info(
            "sending database snapshot to client",
            new LogField("total-bytes", image.Length),
            new LogField("size", size),
            new LogField("storage-version", version));

        long sent = 0;
        while (sent < image.Length)
        {
            guard.ThrowIfCut();
            // Each message owns its bytes: the writer may still hold the last one when the next is made.
            byte[] chunk = GC.AllocateUninitializedArray<byte>((int)Math.Min(SnapshotChunkBytes, image.Length - sent));
            int read = image.Read(chunk);
            await hash.AppendAsync(chunk.AsMemory(0, read));
            sent += read;
            await responses.WriteAsync(
                new SnapshotResponse
                {
                    RemainingBytes = (ulong)(image.Length - sent),
                    Blob = UnsafeByteOperations.UnsafeWrap(chunk.AsMemory(0, read)),
                    Version = version,
                },
                context.Cancellation,
                moreFollows: true);
        }

        byte[] checksum = await hash.FinishAsync();
        RefuseIfDamaged();
        _member.Log.Info(
            "sending database sha256 checksum to client",
            new LogField("total-bytes", image.Length),
            new LogField("checksum-size", checksum.Length));
        await responses.WriteAsync(new SnapshotResponse { Blob = UnsafeByteOperations.UnsafeWrap(checksum), Version = version }, context.Cancellation);
        TimeSpan took = _member.Clock.GetElapsedTime(startedAt);
        _member.Metrics.BackendSnapshot.Observe(took.TotalSeconds);
        _member.Log.Info(
            "successfully sent database snapshot to client",
            new LogField("total-bytes", image.Length),
            new LogField("size", size),
            new LogField("took", took),
            new LogField("storage-version", version));
    }

    /// <returns>The target.</returns>
    private async ValueTask<Version> RequireDowngradableAsync(string text, CallContext context)
    {
        Version target = ClusterVersions.Parse(text) ?? throw EtcdErrors.WrongDowngradeVersionFormat.ToException();
        if (_data.Members.Current.ClusterVersion is null)
            throw EtcdErrors.ClusterVersionUnavailable.ToException();
        await _requests.Reads.WaitAsync(context.Cancellation);
        ClusterView cluster = _data.Members.Current;
        if (cluster.ClusterVersion is not { } version || !ClusterVersions.MayDowngrade(version, target))
            throw EtcdErrors.InvalidDowngradeTargetVersion.ToException();
        return cluster.Downgrade.Enabled ? throw EtcdErrors.DowngradeInProcess.ToException() : target;
    }

    /// <summary>Cancels a downgrade. Succeeds also if none is in progress.</summary>
    private async ValueTask CancelDowngradeAsync(CallContext context)
    {
        await _requests.Reads.WaitAsync(context.Cancellation);
        if (_data.Members.Current.Downgrade.Enabled)
            await _requests.ReplicateAsync("Downgrade", new InternalRaftRequest { DowngradeInfoSet = new DowngradeInfoSetRequest() }, context);
        else
            _member.Log.Warn("failed to cancel downgrade", new LogField("error", EtcdErrors.NoInflightDowngrade.Message));
    }
}
