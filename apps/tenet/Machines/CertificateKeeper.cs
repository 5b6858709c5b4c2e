using Tenet.Foundation.Logging;
using Tenet.Protocol.Tenetpb;
using Tenet.Server;
using Tenet.Server.Features.Audit;
using Tenet.Server.Features.Pki;
using Tenet.State.Members;

namespace Tenet.App.Machines;

/// <summary>Keeps a machine's certificates, its copy of the cluster's record and its entry there current (docs/spec/cluster-record.md).</summary>
internal sealed class CertificateKeeper(Machine machine, TimeProvider clock, ILog log, CancellationToken cancellation)
{
    private static readonly TimeSpan FileInterval = TimeSpan.FromMinutes(1);

    /// <summary>A member has moved its connections to a new certificate after this time. Before that, the old CA and the old key must stay.</summary>
    private static readonly TimeSpan MovingTime = TimeSpan.FromSeconds(3);

    private readonly PkiDirectory _files = machine.Files;
    private long? _movedAt;
    private string? _failure;
    private (ClusterRecord Record, DateTimeOffset At, RecordedMachine Entry)? _checked;

    private Member? Connected => _files.Compared.IsCompleted ? machine.Connected : null;

    /// <summary>Runs before the member starts, and then each second, while the verdict is "member".</summary>
    public async Task StepAsync()
    {
        ClusterRecord? record = _files.Record;
        bool isBehind = Connected is { } member && ClusterRecordStore.Newer(member.Machines.Applied, record)?.Equals(record) == false;
        if (record is null || isBehind)
            record = await RefreshAsync();
        try
        {
            if (Connected is { } changing && MachineKeys.IsDue(record, (_checked?.Entry ?? machine.Identity()).Key))
                await RenewAsync("new keys", () => ChangeKeysAsync(changing));
        }
        finally
        {
            // Certificates for the old key are better than none.
            await KeepFilesAsync(_files.Record ?? record);
        }
    }

    private async Task KeepFilesAsync(ClusterRecord record)
    {
        // By the wall clock, which also counts the time that a machine was suspended.
        if (_checked is not { } last || !last.Record.Equals(record) || (clock.GetUtcNow() - last.At).Duration() > FileInterval)
            _checked = last = await CheckFilesAsync(record);
        if (Connected is { } connected && (_movedAt is not { } movedAt || clock.GetElapsedTime(movedAt) > MovingTime))
            await connected.Machines.KeepAsync(last.Entry, last.Record, cancellation);
    }

    private async Task<(ClusterRecord, DateTimeOffset, RecordedMachine)> CheckFilesAsync(ClusterRecord record)
    {
        DateTimeOffset now = clock.GetUtcNow();
        machine.Certificates.Trust(record);
        if (machine.Certificates.AreDue(record, now))
        {
            await RenewAsync("", async () => machine.Certificates.Renew(record = await RefreshAsync(), now));
            if (_checked is { } earlier && earlier.Entry.Ca != record.Ca.Pin)
                _movedAt = clock.GetTimestamp();
        }

        return (record, now, machine.Entry(record.Ca));
    }

    /// <summary>
    /// The record and the copy have both keys before the files change. So the others know this machine after a crash at any step. Its next entry has only
    /// the new key, which revokes the old one.
    /// </summary>
    private async Task ChangeKeysAsync(Member member)
    {
        await member.Revoker.AnnounceKeyAsync(machine.Identity(), machine.Certificates.StageKey(_files.Record), cancellation);
        ClusterRecord record = machine.Keep(await member.Machines.ConfirmAsync(cancellation));
        _checked = null;
        machine.Certificates.ChangeKeys(record, clock.GetUtcNow());
        _movedAt = clock.GetTimestamp();
    }

    /// <summary>The audit log gets a lasting failure once. It is never waited for, so a full disk there lets no certificate expire.</summary>
    private async Task RenewAsync(string detail, Func<Task> renew)
    {
        AuditedAction action = AuditedAction.Renewal(machine.Options.Member.Name, machine.PeerUrl) with { Detail = detail };
        try
        {
            await renew();
        }
        catch (Exception failure) when (failure.Message != _failure && !cancellation.IsCancellationRequested)
        {
            _failure = failure.Message;
            machine.Options.AuditLog?.Record(action, AuditLog.Failed, failure.Message);
            throw;
        }

        _failure = null;
        machine.Options.AuditLog?.Record(action);
        log.Info("renewed the certificates of this machine");
    }

    /// <summary>
    /// Gets the record from the cluster, which so confirms that this machine belongs to it. Without a quorum the copy counts, so a cluster that was off as a
    /// whole comes back. The <see cref="VerdictKeeper"/> then gets a newer one from the other machines.
    /// </summary>
    private async Task<ClusterRecord> RefreshAsync() => machine.Keep(Connected is { } member
        ? await member.Machines.ConfirmAsync(cancellation)
        : _files.Record ?? machine.Running?.Machines.Applied ?? throw new IOException("the copy of the cluster's record is missing or damaged"));
}
