using Tenet.CommandLine;
using Tenet.Foundation.Certificates;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Randomness;
using Tenet.Hosting;
using Tenet.Hosting.Settings;
using Tenet.Protocol.Tenetpb;
using Tenet.Server;
using Tenet.Server.Features.Pki;
using Tenet.Server.Findings;
using Tenet.State.Members;
using Tenet.Transport.Tls;

namespace Tenet.App.Machines;

/// <summary>A machine that <c>tenet init</c> or <c>tenet join</c> has set up, as its settings describe it.</summary>
internal sealed class Machine : IMachine
{
    private const double LagSecondsMax = 5;

    private readonly MemberOptions _member;
    private readonly Dictionary<string, string> _shared;
    private readonly Lock _storing = new();
    private readonly Revocations _revocations;
    private volatile Member? _attached;
    private volatile Dictionary<ulong, Beside>? _beside;
    private bool _isClosed;

    public Machine(FlagValues flags, TenetOptions options, ILog log)
    {
        _shared = SharedSettings.Of(flags);
        Failures = new TaskFailures(log, TimeProvider.System);
        _revocations = new Revocations(RemovedIn, TimeProvider.System);
        Files = new PkiDirectory(flags.Text("pki-dir"));
        _member = options.Member with { ArchiveKeyFile = options.Member.ArchiveKeyFile ?? Files[MachineLayout.ArchiveKeys] };
        string[] extraNames = flags.Text("pki-extra-names").Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        if (extraNames.FirstOrDefault(static name => Uri.CheckHostName(name is ['*', '.', .. var domain] ? domain : name) == UriHostNameType.Unknown) is { } wrong)
            throw new FlagsRefusedException($"--pki-extra-names: \"{wrong}\" is no DNS name and no IP address");
        Certificates = new MachineCertificates(Files, _member, extraNames);
        Joining = new SideProtocol(JoinProtocol.Name, new JoinServer(this, _shared, log).ServeAsync);
        Plan = new MachinePlan(Files, _member, () => Running);
        Options = options with { Member = _member, Machine = this, Plan = Plan };
        LastLeader = new LastLeader(_member, TimeProvider.System);
        Notices = new ArchiveNotices(options.Archive, Files, TimeProvider.System);
    }

    /// <summary>The options of its member.</summary>
    public TenetOptions Options { get; }

    public PkiDirectory Files { get; }

    public MachineCertificates Certificates { get; }

    public SideProtocol Joining { get; }

    public MachinePlan Plan { get; }

    public LastLeader LastLeader { get; }

    public ArchiveNotices Notices { get; }

    public TaskFailures Failures { get; }

    public News News { get; } = new(TimeProvider.System);

    /// <summary>Tells this process from that of a clone. It is never 0.</summary>
    public ulong Process { get; } = BitConverter.ToUInt64(SecureRandom.Bytes(sizeof(ulong))) | 1;

    public string PeerUrl => _member.AdvertisePeerUrls[0];

    public IMachineSecrets Secrets => Files;

    public Func<IRevokedCertificates?> Revoked => () => _revocations.With(Record);

    /// <summary>Null while the member starts, or waits for its data.</summary>
    public Member? Running => _attached is { Failure.IsCompleted: false } member ? member : null;

    /// <summary>Null also while it has no leader.</summary>
    public Member? Connected => Running is { Ready.IsCompleted: true } member && member.Addresses.HasLeader ? member : null;

    /// <summary>The newer of the member's record and the copy; null if there is neither.</summary>
    public ClusterRecord? Record => ClusterRecordStore.Newer(_attached?.Machines.Applied, Files.Record) is { Ca: not null } newest ? newest : null;

    public bool WasRemoved => _attached is { WasRemoved: true };

    /// <summary>A standby never learns that its leader has lost the quorum. So a quorum must have confirmed its reads lately.</summary>
    public bool HasLeader => Connected?.StandbyLagSeconds < LagSecondsMax;

    /// <summary>The later clusters beside which this one goes on.</summary>
    public IReadOnlyDictionary<ulong, Beside> Beside => _beside ??= StoredVerdict.ReadBeside(Files);

    public void Attach(Member member)
    {
        member.Findings.Add(News);
        member.Findings.Add(Failures);
        _attached = member;
    }

    /// <summary>Stores a record, unless the copy is newer. Any thread.</summary>
    /// <returns>The copy.</returns>
    public ClusterRecord Keep(ClusterRecord record)
    {
        lock (_storing)
        {
            if (!_isClosed)
                Files.Store(ClusterRecordStore.Newer(record, Files.Record)!);
            return Files.Record ?? record;
        }
    }

    /// <summary>Stores the verdict that ends the member. It names the copy's revision, so the copy must not change afterwards.</summary>
    public void Close(Verdict verdict)
    {
        lock (_storing)
        {
            _isClosed = true;
            if (verdict.Standing != Standing.Refused)
                StoredVerdict.Write(Files, verdict);
        }
    }

    /// <summary>Notes that this cluster goes on beside a later one. One thread at a time.</summary>
    /// <exception cref="IOException">It is noted only in memory.</exception>
    public void GoOnBeside(ulong cluster, Beside why) => StoredVerdict.WriteBeside(Files, _beside = new(Beside) { [cluster] = why });

    /// <summary>Who this machine is.</summary>
    public RecordedMachine Identity() =>
        new() { Name = _member.Name, Standby = _member.IsStandby, PeerUrl = _member.AdvertisePeerUrls[0], Key = Files.PinOf(MachineLayout.MemberKey), Revokes = true };

    /// <summary>The same with its last move, by which a disk that was left at the former address knows it.</summary>
    public RecordedMachine Identity(ClusterRecord record)
    {
        RecordedMachine identity = Identity();
        RecordedMachine recorded = record.MachineWith(identity.Key, identity.Name) ?? identity;
        return new RecordedMachine(identity) { MovedFrom = recorded.MovedFrom, MovedMillis = recorded.MovedMillis };
    }

    /// <summary>Its entry in the cluster's record, with certificates of this CA.</summary>
    public RecordedMachine Entry(RecordedCa ca) => new(Identity())
    {
        Ca = ca.Pin,
        TakesLargeRecord = true,
        RootKey = Files.PinOf(MachineLayout.RootKey),
        ArchiveKeyIds = { Files.Keys.Ids },
        Settings = { _shared },
        ClientUrls = { _member.AdvertiseClientUrls },
    };

    /// <summary>The peer URLs of the record's other machines.</summary>
    public IEnumerable<Uri> OthersIn(ClusterRecord record) =>
        record.Machines.Select(static machine => machine.PeerUrl).Except(_member.AdvertisePeerUrls).Select(static url => new Uri(url));

    /// <summary>A member list that is older than the record lacks the machines that have joined since.</summary>
    private RecordedMachine[] RemovedIn(ClusterRecord record) =>
        _attached is { Ready.IsCompletedSuccessfully: true, Machines: var roll } && roll.Applied?.Revision == record.Revision ? [.. record.Machines.Where(roll.WasRemoved)] : [];
}
