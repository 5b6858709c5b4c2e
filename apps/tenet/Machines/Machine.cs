using Tenet.CommandLine;
using Tenet.Foundation.Logging;
using Tenet.Hosting;
using Tenet.Hosting.Settings;
using Tenet.Protocol.Tenetpb;
using Tenet.Server;
using Tenet.Server.Pki;
using Tenet.Transport.Tls;

namespace Tenet.App.Machines;

/// <summary>A machine that <c>tenet init</c> or <c>tenet join</c> has set up, as its settings describe it.</summary>
internal sealed class Machine : IMachine
{
    private readonly MemberOptions _member;
    private readonly Dictionary<string, string> _shared;
    private volatile Member? _attached;

    public Machine(FlagValues flags, TenetOptions options, ILog log)
    {
        _member = options.Member;
        _shared = SharedSettings.Of(flags);
        Files = new PkiDirectory(flags.Text("pki-dir"));
        string[] extraNames = flags.Text("pki-extra-names").Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        if (extraNames.FirstOrDefault(static name => Uri.CheckHostName(name is ['*', '.', .. var domain] ? domain : name) == UriHostNameType.Unknown) is { } wrong)
            throw new FlagsRefusedException($"--pki-extra-names: \"{wrong}\" is no DNS name and no IP address");
        Certificates = new MachineCertificates(Files, _member, extraNames);
        Joining = new SideProtocol(JoinProtocol.Name, new JoinServer(Files, _shared, () => Running, log).ServeAsync);
        Options = options with { Machine = this, Plan = new MachinePlan(Files, _member, () => Running) };
    }

    /// <summary>The options of its member.</summary>
    public TenetOptions Options { get; }

    public PkiDirectory Files { get; }

    public MachineCertificates Certificates { get; }

    public SideProtocol Joining { get; }

    public IMachineSecrets Secrets => Files;

    /// <summary>Null while the member starts, or waits for its data.</summary>
    public Member? Running => _attached is { Failure.IsCompleted: false } member ? member : null;

    public bool WasRemoved => _attached?.Failure is { IsCompletedSuccessfully: true, Result: MemberRemovedException.Line };

    public void Attach(Member member) => _attached = member;

    /// <summary>Who this machine is.</summary>
    public RecordedMachine Identity() =>
        new() { Name = _member.Name, Standby = _member.IsStandby, PeerUrl = _member.AdvertisePeerUrls[0], Key = ClusterCa.PinOf(Files.PublicKeyOf(MachineLayout.MemberKey)) };

    /// <summary>Its entry in the cluster's record, with certificates of this CA.</summary>
    public RecordedMachine Entry(RecordedCa ca) =>
        new(Identity()) { Ca = ca.Pin, ArchiveKeyIds = { Files.Keys.Ids }, Settings = { _shared }, ClientUrls = { _member.AdvertiseClientUrls } };

    /// <summary>The peer URLs of the record's other machines.</summary>
    public IEnumerable<Uri> OthersIn(ClusterRecord record) =>
        record.Machines.Select(static machine => machine.PeerUrl).Except(_member.AdvertisePeerUrls).Select(static url => new Uri(url));
}
