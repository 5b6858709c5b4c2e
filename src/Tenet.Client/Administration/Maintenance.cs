using Tenet.Client.Backups;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Client.Past;
using Tenet.Client.Prefixes;
using Tenet.Client.Space;
using Tenet.Client.Surveys;
using Tenet.Foundation.Hashes;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Space;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Client;

/// <summary>Maintenance of the cluster and of single members, which are named by their endpoints.</summary>
public sealed class Maintenance
{
    private readonly ClientInvoker _invoker;
    private readonly CallOptions _options;

    internal Maintenance(ClientInvoker invoker, CallOptions options) => (_invoker, _options) = (invoker, options);

    /// <summary>Gets the status of a member.</summary>
    public Task<StatusResponse> StatusAsync(string endpoint, CancellationToken cancellation = default) =>
        _invoker.At(endpoint).UnaryAsync(MaintenanceMethods.Status, new StatusRequest(), _options, cancellation);

    /// <summary>
    /// Counts keys and bytes below a prefix, as <c>tenetctl usage</c> does. One member counts its own data, so this needs no quorum. It reads all
    /// of these keys, and may take five minutes. From etcd, the client reads them page by page.
    /// </summary>
    /// <param name="prefix">The prefix; empty for all keys. In a view, it and the prefixes of the result are relative to the view.</param>
    /// <param name="limit">The most entries of <see cref="SpaceUsage.Prefixes"/>, from 1 to 1,000.</param>
    /// <param name="cancellation">Cancels the call.</param>
    /// <exception cref="ArgumentException">The limit is out of range, or the prefix has more than 1,024 bytes.</exception>
    public async Task<SpaceUsage> UsageAsync(string prefix = "", int limit = SpaceQuery.LimitDefault, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(prefix);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(limit);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(limit, SpaceQuery.LimitMax);
        KeyPrefix view = new(_invoker.Keys.Prefix);
        SpaceRequest request = new() { Prefix = view.Add(Bytes.Of(prefix)), Limit = limit };
        if (SpaceQuery.ProblemOf(request) is { } problem)
            throw new ArgumentException(problem, nameof(prefix));
        try
        {
            SpaceReader reader = new(_invoker.Below(PrefixedMessages.None), _options, SpaceReader.Counting, cancellation);
            return new SpaceUsage(await reader.CountAsync(request).ConfigureAwait(false), view);
        }
        catch (UndoException refusal)
        {
            throw new CallException(StatusCode.FailedPrecondition, refusal.Message);
        }
    }

    /// <summary>
    /// Says whether the continuous archive is well, as <c>tenetctl backup status</c> does. It looks for the member that writes the archive, and asks
    /// every member whether it could continue it. That needs root, and takes a few times <see cref="TenetClientOptions.CallTimeout"/> at most.
    /// </summary>
    /// <remarks>
    /// A client with <see cref="TenetClientOptions.Connect"/>, such as that of an embedded member, asks only its endpoints: if there are more members,
    /// the state is at best <see cref="HealthState.Unknown"/>. A view gets the state of the whole archive.
    /// </remarks>
    /// <exception cref="UnsupportedException">The members that answer are etcd.</exception>
    /// <exception cref="AccessDeniedException">The user is not root.</exception>
    /// <exception cref="UnavailableException">No member answers.</exception>
    public async Task<BackupStatus> BackupStatusAsync(CancellationToken cancellation = default)
    {
        SurveyLink link = await SurveyLink.OfAsync(_invoker, _options, cancellation).ConfigureAwait(false);
        ArchiveSurvey survey = await TakeoverSurvey.RunAsync(link, Wording.Plain).ConfigureAwait(false);
        _invoker.ThrowIfDisposed();
        return survey.Refusal() is { } refusal ? throw refusal : new BackupStatus(survey, ArchiveVerdict.Of(survey));
    }

    /// <summary>
    /// Defragments a member's database, which returns free space to the file system. The member does not serve requests until it is done;
    /// the time depends on the size.
    /// </summary>
    public Task DefragmentAsync(string endpoint, CancellationToken cancellation = default) =>
        _invoker.At(endpoint).UnaryAsync(MaintenanceMethods.Defragment, new DefragmentRequest(), CallOptions.None, cancellation);

    /// <summary>Gets the hash of a member's history up to a revision; 0 means all of it.</summary>
    public Task<HashKVResponse> HashKvAsync(string endpoint, long revision = 0, CancellationToken cancellation = default) =>
        _invoker.At(endpoint).UnaryAsync(MaintenanceMethods.HashKV, new HashKVRequest { Revision = revision }, CallOptions.None, cancellation);

    /// <summary>Gets the active alarms.</summary>
    public async Task<IReadOnlyList<AlarmMember>> AlarmsAsync(CancellationToken cancellation = default) =>
        (await _invoker.UnaryAsync(MaintenanceMethods.Alarm, new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Get }, _options, cancellation).ConfigureAwait(false)).Alarms;

    /// <summary>Disarms an alarm. Remove its cause first.</summary>
    public Task DisarmAsync(AlarmMember alarm, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(alarm);
        AlarmRequest request = new() { Action = AlarmRequest.Types.AlarmAction.Deactivate, MemberID = alarm.MemberID, Alarm = alarm.Alarm };
        return _invoker.UnaryAsync(MaintenanceMethods.Alarm, request, _options, cancellation);
    }

    /// <summary>Transfers the leadership to another member.</summary>
    /// <exception cref="CallException">
    /// For example "etcdserver: not leader", if none of this client's endpoints is the leader's.
    /// </exception>
    public async Task MoveLeaderAsync(ulong memberId, CancellationToken cancellation = default)
    {
        await _invoker.ReadyAsync(_options, cancellation).ConfigureAwait(false);
        CallException? last = null;
        foreach (string endpoint in _invoker.Pool.Endpoints)
        {
            try
            {
                await _invoker.At(endpoint).UnaryAsync(MaintenanceMethods.MoveLeader, new MoveLeaderRequest { TargetID = memberId }, _options, cancellation).ConfigureAwait(false);
                return;
            }
            catch (CallException refusal) when (refusal.Reason == Reason.NotLeader || refusal.Code == StatusCode.DeadlineExceeded)
            {
                last = refusal;
            }
        }

        throw last!;
    }

    /// <summary>
    /// Writes a snapshot of a member's database, for <c>tenetutl snapshot restore</c> or <c>etcdutl snapshot restore</c>.
    /// </summary>
    /// <param name="destination">The stream to write to. It is neither flushed to disk nor closed.</param>
    /// <param name="progress">Receives the progress after each chunk.</param>
    /// <param name="endpoint">The member's endpoint; null for any member.</param>
    /// <param name="cancellation">Cancels the call. The data that was written is then incomplete.</param>
    /// <exception cref="InvalidDataException">The data that was written is incomplete or damaged: it does not end with its checksum.</exception>
    public async Task<SnapshotSummary> SnapshotAsync(
        Stream destination, IProgress<SnapshotProgress>? progress = null, string? endpoint = null, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(destination);
        ClientInvoker invoker = endpoint is null ? _invoker : _invoker.At(endpoint);
        using SnapshotChecksum checksum = new();
        string version = "";
        IAsyncEnumerator<SnapshotResponse> pieces = invoker
            .ServerStreamAsync(MaintenanceMethods.Snapshot, new SnapshotRequest(), CallOptions.None, cancellation).GetAsyncEnumerator(cancellation);
        try
        {
            while (await pieces.MoveNextAsync().ConfigureAwait(false))
            {
                SnapshotResponse piece = pieces.Current;
                version = version.Length > 0 ? version : piece.Version;
                await destination.WriteAsync(piece.Blob.Memory, cancellation).ConfigureAwait(false);
                checksum.Append(piece.Blob.Span);
                progress?.Report(new SnapshotProgress(checksum.Length, (long)piece.RemainingBytes));
            }
        }
        finally
        {
            await pieces.DisposeAsync().ConfigureAwait(false);
        }

        return checksum.Finish() is { } problem
            ? throw new InvalidDataException($"the snapshot is incomplete or damaged: {problem}. Discard what was written, and save it again")
            : new SnapshotSummary(checksum.Length, version);
    }
}
