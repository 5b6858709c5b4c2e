using System.Globalization;
using Tenet.CommandLine;
using Tenet.Foundation.Logging;
using Tenet.Protocol.Tenetpb;
using Tenet.Server;
using Tenet.Server.Pki;

namespace Tenet.App.Machines;

/// <summary>Keeps a machine's certificates and its copy of the cluster's record current, for as long as the process runs (docs/spec/cluster-record.md).</summary>
internal sealed class CertificateKeeper(Machine machine, TimeProvider clock, ILog log) : IAsyncDisposable
{
    private const string Removed = "this machine was removed from its cluster, and gets no certificates. To bring it back, move its data away and run 'tenet join'";

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan FileInterval = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan AskingInterval = TimeSpan.FromSeconds(5);

    /// <summary>A member has moved its connections to a new certificate after this time. Before that, the old CA must stay.</summary>
    private static readonly TimeSpan MovingTime = TimeSpan.FromSeconds(3);

    private readonly CancellationTokenSource _stopping = new();
    private readonly PkiDirectory _files = machine.Files;
    private Task _running = Task.CompletedTask;
    private long _heardAt = clock.GetTimestamp();
    private long? _movedAt;
    private (ClusterRecord Record, DateTimeOffset At, RecordedMachine Entry)? _checked;
    private Member? _refused;
    private string? _problem;

    /// <summary>True if the member must not start. With other machines from before a restore, it would form a second cluster that clients trust.</summary>
    public bool IsSuperseded { get; private set; }

    private Member? Connected => machine.Running is { Ready.IsCompleted: true, Status.Leader: not 0 } member ? member : null;

    /// <summary>Renews what has run out while the machine was off, before the member starts. A failure does not stop that start.</summary>
    /// <returns>Null if the member has no such certificates.</returns>
    public static async Task<CertificateKeeper?> StartAsync(Hosting.TenetOptions options, TimeProvider clock, ILog log)
    {
        if (options.Machine is not Machine machine)
            return null;
        CertificateKeeper keeper = new(machine, clock, log);
        await keeper.TryAsync(keeper.LookForRestoreAsync);
        if (keeper.IsSuperseded)
            return keeper;
        await keeper.TryAsync(keeper.StepAsync);
        keeper._running = keeper.RunAsync();
        return keeper;
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (machine.WasRemoved && _files.Record is { } record)
            await TryAsync(() => Task.FromResult(Forget(record)));
        _stopping.Dispose();
    }

    /// <summary>
    /// The finding is stored, because systemd repeats the start, also while the restored cluster is down. It names the revision of this machine's record,
    /// so it ends when a join or a restore brings another.
    /// </summary>
    private async Task LookForRestoreAsync()
    {
        if (_files.Record is not { } own)
            return;
        string revision = own.Revision.ToString(CultureInfo.InvariantCulture);
        IsSuperseded = _files.Text(MachineLayout.Superseded) == revision || OtherMachines.Supersedes(await NewestAsync(own), own);
        if (IsSuperseded)
            _files.Write(MachineLayout.Superseded, revision);
    }

    private async Task RunAsync()
    {
        while (true)
        {
            await Task.Delay(Interval, clock, _stopping.Token);
            await TryAsync(StepAsync);
        }
    }

    private async Task TryAsync(Func<Task> step)
    {
        try
        {
            await step();
            _problem = null;
        }
        catch (Exception failure)
        {
            // All exceptions: the member serves with the certificates that it has, and its metrics report them when they are overdue.
            if (failure.Message != _problem && !_stopping.IsCancellationRequested)
                log.Warn("failed to look after the certificates; trying again", new LogField("error", failure.Message));
            _problem = failure.Message;
        }
    }

    private async Task StepAsync()
    {
        if (Connected is not null)
            _heardAt = clock.GetTimestamp();
        if (!_files.Compared.IsCompleted && Connected is { } first)
            await CompareAsync(first);
        ClusterRecord? record = _files.Record;
        bool isBehind = Connected is { } member && RecordChanges.Newer(member.Machines.Applied, record)?.Equals(record) == false;
        if (record is null || isBehind || clock.GetElapsedTime(_heardAt) > AskingInterval)
            record = await RefreshAsync();
        if (record.Ca.Key is null)
            throw new IOException(Removed);

        // By the wall clock, which also counts the time that a machine was suspended.
        if (_checked is not { } last || !last.Record.Equals(record) || (clock.GetUtcNow() - last.At).Duration() > FileInterval)
            _checked = last = await CheckFilesAsync(record);
        if (Connected is { } connected && _files.Compared.IsCompleted && (_movedAt is not { } movedAt || clock.GetElapsedTime(movedAt) > MovingTime))
            await connected.Machines.KeepAsync(last.Entry, last.Record, _stopping.Token);
    }

    private async Task<(ClusterRecord, DateTimeOffset, RecordedMachine)> CheckFilesAsync(ClusterRecord record)
    {
        DateTimeOffset now = clock.GetUtcNow();
        machine.Certificates.Trust(record);
        if (machine.Certificates.AreDue(record, now))
        {
            record = await RefreshAsync();
            machine.Certificates.Renew(record.Ca.Key is null ? throw new IOException(Removed) : record, now);
            if (_checked is { } earlier && earlier.Entry.Ca != record.Ca.Pin)
                _movedAt = clock.GetTimestamp();
            log.Info("renewed the certificates of this machine");
        }

        return (record, now, machine.Entry(record.Ca));
    }

    /// <summary>
    /// Gets the record from the cluster, which so confirms that this machine belongs to it. Without a quorum the other machines are asked directly: the CA
    /// may have changed while this one was off. If none answers, the copy counts, so a cluster that was off as a whole comes back.
    /// </summary>
    private async Task<ClusterRecord> RefreshAsync()
    {
        if (Connected is { } member && _files.Compared.IsCompleted)
            return Keep(await member.Machines.ConfirmAsync(_stopping.Token));
        ClusterRecord own = _files.Record ?? machine.Running?.Machines.Applied ?? throw new IOException("the copy of the cluster's record is missing or damaged");
        ClusterRecord newest = await NewestAsync(own);
        _heardAt = clock.GetTimestamp();
        NoteRefusal(newest.Ca is null ? machine.Running : null);
        return newest.Ca is null ? Forget(own) : Keep(newest);
    }

    /// <summary>
    /// Without a valid certificate, a member cannot hear of its removal from its peers, and would dial them for ever. It is told at the second refusal.
    /// One that an operator has added again has connected by then.
    /// </summary>
    private void NoteRefusal(Member? refused)
    {
        if (refused is { Status.Leader: 0 } && refused == _refused)
            refused.Peers.ReportRemoved();
        _refused = refused;
    }

    private async Task CompareAsync(Member member)
    {
        if (RecordChanges.Newer(member.Machines.Applied, _files.Record) is { } own && await NewestAsync(own) is { Ca: not null } newest)
            Keep(newest);
        _files.NoteCompared();
    }

    private async Task<ClusterRecord> NewestAsync(ClusterRecord own) =>
        await new OtherMachines(_files, clock).AskAsync(machine.OthersIn(own), own, _stopping.Token) is { } answer && answer.Revision > own.Revision ? answer : own;

    private ClusterRecord Keep(ClusterRecord record)
    {
        _files.Store(record);
        return record;
    }

    /// <summary>Drops the CA's key, so that only the cluster can make this machine sign again. With the revision 0, the copy never wins over another.</summary>
    private ClusterRecord Forget(ClusterRecord record) =>
        Keep(new ClusterRecord { Version = record.Version, Ca = new RecordedCa(record.Ca) { Key = null }, OldCa = record.OldCa, Machines = { record.Machines } });
}
