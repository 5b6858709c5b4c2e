using System.Net;
using Tenet.Foundation.Logging;
using Tenet.Protocol.Tenetpb;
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

        // Every caller gets these, so that a drill also stops after its CA was retired here.
        response.Successions.AddRange(record.Successions.Select(succession => Claim.Own(succession).Sent(now)));
        Claim? claim = request.Claim is null ? null : Claim.Received(request.Claim, now);
        response.Testimony = claim is null ? Testimony.Unknown : machine.Witness.About(claim, record);
        if (shown is null || !(shown.IsOf(record, now) || shown.IsOf(record.OldCa, now)))
            return response;
        (response.Machine, response.IsWaiting) = (machine.Identity(), machine.Connected is null);
        response.MovedPeers.Add(machine.News.MovedPeers.All);
        if (request.Machine is not { } calling || request.Process == 0 || request.Process == machine.Process)
            return response;

        bool isOwnKey = known?.Name == response.Machine.Name;
        if (claim is { IsMove: true } && (isOwnKey || known is null))
            NoteMove(calling, isAllowed: isOwnKey && response.Testimony == Testimony.Allows);
        else if (claim is not null)
            NoteClaim(claim, request, response);
        else if (known is not null && await HasOriginalAsync(known, request, isOwnKey, cancellation))
            response.Original = NoteClone(known, request, caller);
        else if (known?.PeerUrl != calling.PeerUrl)
            machine.News.Addresses.Note(calling.PeerUrl, calling.Name);
        return response;
    }

    private static string HostOf(string caller) => IPEndPoint.TryParse(caller, out IPEndPoint? from) ? from.Address.ToString() : caller;

    /// <summary>The record follows a removal a moment later. A member that still applies its log may not know all members.</summary>
    private bool Counts(RecordedMachine known, ClusterRecord record) =>
        machine.Running is not { Ready.IsCompleted: true, Machines: var roll } || roll.Applied?.Revision != record.Revision || roll.Counts(known);

    /// <summary>The caller may have become another cluster, which only its answer shows.</summary>
    private void NoteMove(RecordedMachine calling, bool isAllowed)
    {
        if (isAllowed)
            machine.News.MovedTo = calling.PeerUrl;
        machine.News.Addresses.Note(calling.PeerUrl, calling.Name);
    }

    private void NoteClaim(Claim claim, JoinRequest request, JoinResponse response)
    {
        if (!claim.IsMove && response.Record.Ca is not null && !request.Claim.IsPassedOn)
            machine.News.Claims.Note(claim.Succession.ClusterId, claim with { IsPassedOn = true });
    }

    /// <summary>The process at the recorded address is the member. The address that a call comes from says nothing behind NAT.</summary>
    private async Task<bool> HasOriginalAsync(RecordedMachine known, JoinRequest request, bool isOwnKey, CancellationToken cancellation)
    {
        if (isOwnKey)
            return known.PeerUrl == machine.PeerUrl;
        if (machine.Running?.Addresses.ConnectedSince(known.Name) is null)
            return false;
        Answer? there = await OtherMachines.GreetAsync(known.PeerUrl, CallingBackTimeout, cancellation);
        return there is not null && known.HasKey(there.Key) && there.Process != request.Process;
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
