using System.Net;
using Tenet.Foundation.Logging;
using Tenet.Protocol.Tenetpb;
using Tenet.Server;
using Tenet.Server.Features.Audit;
using Tenet.Server.Features.Pki;

namespace Tenet.App.Machines;

/// <summary>Answers a machine that shows no token. It needs no quorum, because the caller may be the member that the quorum waits for.</summary>
internal sealed class Recognition(Machine machine, TimeProvider clock, ILog log)
{
    /// <summary>Half of the time for which the caller waits.</summary>
    private static readonly TimeSpan CallingBackTimeout = TimeSpan.FromSeconds(1);

    private readonly Recent<string, bool> _refused = new(clock, TimeSpan.FromMinutes(10));

    public async Task<JoinResponse> AnswerAsync(JoinRequest request, ShownMachine? shown, string caller, ClusterRecord record, CancellationToken cancellation)
    {
        DateTimeOffset now = clock.GetUtcNow();
        RecordedMachine? known = shown is null ? null : record.MachineWith(shown.Key, request.Machine?.Name);
        JoinResponse response = new() { Record = known is not null && Counts(known, record) ? record : new ClusterRecord { Revision = record.Revision } };
        if (shown is not null && response.Record.Ca is null)
            NoteRefusal(request, caller, "a machine that is not of this cluster has called, and gets no certificates");

        // Every caller gets these, so that a cluster whose CA is retired here is told too.
        response.Successions.AddRange(record.Successions.Select(static succession => new SentSuccession { Succession = succession }));
        if (shown is null || !(shown.IsOf(record, now) || shown.IsOf(record.OldCa, now)))
            return response;
        (response.Machine, response.IsWaiting, response.HadLeader) = (machine.Identity(record), !machine.HasLeader, machine.LastLeader.IsRecent);
        response.Beside.Add(machine.Beside.ToDictionary());
        response.MovedPeers.Add(machine.News.MovedPeers.All);

        // A machine keeps its key through its own restore or take-over. Version 5eb17f80 does not say which cluster it is in.
        bool isOfThisCluster = known is not null && (!request.HasLastSuccession || request.LastSuccession == record.Successions.LastId());
        foreach (RecordedSuccession later in request.Heard.Where(_ => isOfThisCluster && response.Record.Ca is not null))
            machine.News.Heard.Note(later.ClusterId, later);
        if (request.Machine is not { } calling || request.Process == 0 || request.Process == machine.Process)
            return response;

        bool hasMovedFromHere = calling.Name == response.Machine.Name && calling.MovedFrom == machine.PeerUrl;
        if (isOfThisCluster && !hasMovedFromHere && await HasOriginalAsync(known!, request, HostOf(caller), cancellation))
            response.Original = NoteClone(known!, request, caller);
        else if (!isOfThisCluster || known!.PeerUrl != calling.PeerUrl || hasMovedFromHere)
            machine.News.Addresses.Note(calling.PeerUrl, calling.Name);
        return response;
    }

    private static string HostOf(string caller) => IPEndPoint.TryParse(caller, out IPEndPoint? from) ? from.Address.ToString() : caller;

    /// <summary>The record follows a removal a moment later. A member that still applies its log may not know all members.</summary>
    private bool Counts(RecordedMachine known, ClusterRecord record) =>
        machine.Running is not { Ready.IsCompleted: true, Machines: var roll } || roll.Applied?.Revision != record.Revision || roll.Counts(known);

    /// <summary>The process at the recorded address is the member. The address that a call comes from says nothing behind NAT, unless nobody answers there.</summary>
    private async Task<bool> HasOriginalAsync(RecordedMachine known, JoinRequest request, string from, CancellationToken cancellation)
    {
        if (known.Name == machine.Options.Member.Name)
            return known.PeerUrl == machine.PeerUrl;
        bool isConnected = machine.Running?.Addresses.ConnectedSince(known.Name) is not null;
        bool mayStray = known.PeerUrl == request.Machine.PeerUrl && IPAddress.TryParse(EtcdUrl.Parse(known.PeerUrl).Host, out IPAddress? recorded) && $"{recorded}" != from;
        if (!isConnected && !mayStray)
            return false;
        Answer? there = await OtherMachines.GreetAsync(known.PeerUrl, CallingBackTimeout, cancellation);
        if (there is null && mayStray)
            machine.News.Strays.Note(known.Name, from);
        return isConnected && there is not null && known.HasKey(there.Key) && there.Process != request.Process;
    }

    private string NoteClone(RecordedMachine known, JoinRequest request, string caller)
    {
        NoteRefusal(request, caller, "a clone of a member has called, and is kept out");
        machine.News.Clones.Note(HostOf(caller), known.Name);
        return known.PeerUrl;
    }

    /// <summary>systemd starts such a machine again and again, so its calls get one line in ten minutes.</summary>
    private void NoteRefusal(JoinRequest request, string caller, string reason)
    {
        string name = request.Machine?.Name ?? "";
        string kind = $"{HostOf(caller)} {reason}";
        if (_refused.All.ContainsKey(kind))
            return;
        _refused.Note(kind, true);
        log.Warn(reason, new("name", name), new LogField("remote-addr", caller));
        machine.Options.AuditLog?.Record(AuditedAction.Renewal(name, request.Machine?.PeerUrl ?? "") with { Address = caller }, AuditLog.Denied, reason);
    }
}
