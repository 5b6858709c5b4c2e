using System.Net;
using Tenet.CommandLine;
using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Hosting;
using Tenet.Protocol.Tenetpb;
using Tenet.Server;
using Tenet.Server.Features.Audit;
using Tenet.Server.Features.Pki;

namespace Tenet.App.Machines;

/// <summary>Runs what a machine does beside its member, for as long as the process runs. Each duty has its own loop, because each may wait.</summary>
internal sealed class MachineKeeper : IAsyncDisposable
{
    private const string Certificates = "look after the certificates";
    private const string Questions = "ask the other machines";

    private readonly CancellationTokenSource _stopping = new();
    private readonly Machine _machine;
    private readonly TimeProvider _clock;
    private readonly ILog _log;
    private readonly VerdictKeeper _verdicts;
    private readonly CertificateKeeper _certificates;
    private readonly DutyRunner _duties;
    private Task _running = Task.CompletedTask;
    private bool _isListed;

    private MachineKeeper(Machine machine, TimeProvider clock, ILog log)
    {
        (_machine, _clock, _log) = (machine, clock, log);
        _verdicts = new VerdictKeeper(machine, clock, _stopping.Token);
        _certificates = new CertificateKeeper(machine, clock, log, _stopping.Token);
        _duties = new DutyRunner(clock, machine.Failures, Ended, _stopping.Token);
    }

    /// <inheritdoc cref="VerdictKeeper.Ended"/>
    public Task<Verdict> Ended => _verdicts.Ended;

    /// <summary>Gets the verdict, and renews what has run out while the machine was off. A failure does not stop the member's start.</summary>
    /// <returns>Null if the member has no such machine.</returns>
    public static async Task<MachineKeeper?> StartAsync(TenetOptions options, TimeProvider clock, ILog log)
    {
        if (options.Machine is not Machine machine)
            return null;
        MachineKeeper keeper = new(machine, clock, log);
        await keeper._duties.TryAsync(Certificates, () => Task.Run(machine.Certificates.FinishKeyChange));
        await keeper._duties.TryAsync(Questions, () => Task.Run(keeper.CheckAddress));
        await keeper._duties.TryAsync(Questions, keeper._verdicts.AskAtStartAsync);
        await keeper._duties.TryAsync(Certificates, keeper._certificates.StepAsync);
        machine.Plan.Listen = keeper._verdicts.ListenAsync;
        keeper._running = keeper.RunAsync();
        return keeper;
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_machine.WasRemoved)
            await _duties.TryAsync("store the verdict", () => Task.Run(() => _verdicts.End(Verdict.Removed)));

        // A restore on this machine has only the copy, which must not lack the revocation of a moment ago.
        if (_machine.Files.Compared.IsCompleted && _machine.Record is { } last)
            await _duties.TryAsync(Certificates, () => Task.Run(() => _machine.Keep(last)));
        _stopping.Dispose();
    }

    private Task RunAsync() => Task.WhenAll(
        _duties.FollowAsync(Certificates, ClusterState, KeepCertificatesAsync),
        _duties.FollowAsync("revoke the certificates of removed users and members", ClusterState, RevokeAsync),
        _duties.RepeatAsync(Questions, _verdicts.AskAbsentAsync),
        _duties.OverlapAsync("call the former addresses", _verdicts.AskFormerAsync),
        _duties.RepeatAsync("ask the machines that have called", _verdicts.AskCallersAsync),
        _duties.RepeatAsync("look for a successor in the archive", _verdicts.LookAsync),
        _duties.RepeatAsync("put this machine's address into the member list", FollowAddressAsync),
        _duties.RepeatAsync("note that this member has a leader", NoteLeaderAsync));

    private void CheckAddress()
    {
        string host = EtcdUrl.Parse(_machine.PeerUrl).Host;
        if (IPAddress.TryParse(host, out _) && !OwnAddress.IsOwn(host))
            _log.Warn($"{host} is no address of this machine. Unless NAT leads it here, run 'tenet init --host' with its new address", new LogField("found", OwnAddress.Find() ?? ""));
    }

    /// <summary>Changes with the record, the users and the members.</summary>
    private object? ClusterState() => _machine.Connected?.Revoker.Inputs;

    private Task RevokeAsync() => _machine.Files.Compared.IsCompleted && _machine.Connected is { } member ? member.Revoker.KeepAsync(_stopping.Token) : Task.CompletedTask;

    private async Task KeepCertificatesAsync()
    {
        if (!_machine.Files.Compared.IsCompleted && _machine.Connected is { } member)
        {
            NoteForcing(member);
            await _verdicts.AskAllAsync();
            _machine.Files.NoteCompared();
        }

        if (!Ended.IsCompleted)
            await _certificates.StepAsync();
    }

    /// <summary>The machines that <c>force-new-cluster</c> has dropped may come back with a quorum of their own, as after a restore.</summary>
    private void NoteForcing(Member member)
    {
        if (!_machine.Options.Member.ForceNewCluster || !member.Addresses.IsAlone || _machine.Record is not { } record)
            return;

        // With a flag that was left in, a machine that is still to join is no sign of a forcing.
        if (record.Machines.Count(static one => one.AwaitedUntil == 0 || one.WasAdded) <= 1)
            return;
        RecordedSuccession succession = new() { ClusterId = _machine.Process, TimeMillis = _clock.GetUtcNow().ToUnixTimeMilliseconds() };
        _machine.Keep(new ClusterRecord(Successions.After(record, _machine.Entry(record.Ca), succession)) { Tokens = { record.Tokens } });
    }

    /// <summary>The peer URLs follow once for each start. So an operator can also run <c>member update</c> first and restart afterwards, as with etcd.</summary>
    private async Task FollowAddressAsync()
    {
        if (!_machine.Files.Compared.IsCompleted || _machine.Connected is not { } member)
            return;
        await member.Addresses.RepublishAsync();
        if (_isListed)
            return;
        if (await member.Addresses.FollowAsync() is { } former)
        {
            _log.Warn("this machine has moved, and the member list has its new address", new("from", former), new LogField("to", _machine.PeerUrl));
            _machine.Options.AuditLog?.Record(AuditedAction.Move(_machine.Options.Name, former, _machine.PeerUrl));
        }

        DurableName.Delete(OsFileSystem.Instance, _machine.Files[MachineLayout.Peers]);
        DurableName.Delete(OsFileSystem.Instance, _machine.Files[MachineLayout.Clone]);
        _isListed = true;
    }

    private Task NoteLeaderAsync()
    {
        if (_machine.HasLeader)
            _machine.LastLeader.Note();
        return Task.CompletedTask;
    }
}
