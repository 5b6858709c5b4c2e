using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Tenet.Client.Connections;
using Tenet.CommandLine;
using Tenet.Protocol.Tenetpb;
using Tenet.Server;
using Tenet.Server.Features.Pki;
using Tenet.State.Auth;

namespace Tenet.App.Machines;

/// <summary>The certificates of one machine: for its peers, for its clients, and for <c>tenetctl</c>. The member reads them again when they change.</summary>
internal sealed class MachineCertificates(PkiDirectory files, MemberOptions member, IEnumerable<string> extraNames)
{
    private static readonly TimeSpan Lifetime = TimeSpan.FromDays(90);

    /// <summary>A renewal that fails has a month before it is reported as overdue, and another before it matters.</summary>
    private static readonly TimeSpan RenewalAge = TimeSpan.FromDays(30);

    private readonly Wanted[] _wanted =
    [
        new(MachineLayout.PeerCertificate, MachineLayout.MemberKey, new Subject(ClusterCa.PeerName, [.. HostsOf(member.AdvertisePeerUrls)], IsClient: true)),
        new(
            MachineLayout.ServerCertificate,
            MachineLayout.MemberKey,
            new Subject(ClusterCa.ServerName, [.. HostsOf(member.AdvertiseClientUrls).Union([.. extraNames, "localhost", "127.0.0.1", "::1"])], IsClient: false)),
        new(MachineLayout.RootCertificate, MachineLayout.RootKey, new Subject(AuthView.Root, [], IsClient: true)),
    ];

    private string Owner => StampedSerial.OwnerOf(files.PinOf(MachineLayout.MemberKey));

    public bool AreDue(ClusterRecord record, DateTimeOffset now) => HasRevokedRoot(record) || _wanted.Any(wanted => IsDue(wanted, record.Ca, now));

    /// <summary>Writes the CAs and the endpoints of the record.</summary>
    public void Trust(ClusterRecord record)
    {
        files.Write(MachineLayout.Ca, record.Ca.Certificate + record.OldCa?.Certificate);
        files.Write(MachineLayout.Endpoints, Lines(member.AdvertiseClientUrls.Union(UrlsOf(standbys: false))));
        files.Write(MachineLayout.Standbys, Lines(UrlsOf(standbys: true)));
        files.Write(ConnectionFile.Name, ConnectionTo([.. UrlsOf(standbys: false)]).ToBytes());

        IEnumerable<string> UrlsOf(bool standbys) =>
            record.Machines.Where(machine => machine.Standby == standbys).SelectMany(static machine => machine.ClientUrls).Order(StringComparer.Ordinal);

        static string Lines(IEnumerable<string> urls) => string.Concat(urls.Select(static url => url + "\n"));
    }

    /// <exception cref="CryptographicException">The CA cannot sign.</exception>
    public void Renew(ClusterRecord record, DateTimeOffset now)
    {
        Trust(record);
        if (HasRevokedRoot(record))
            ChangeRootKey(record, now);
        foreach (Wanted wanted in _wanted.Where(wanted => IsDue(wanted, record.Ca, now)))
            files.Write(wanted.File, Sign(wanted, wanted.KeyFile, record, now));
    }

    /// <summary>Gets the pin of the machine's next key. It makes one, unless that of an interrupted attempt is in the record.</summary>
    public string StageKey(ClusterRecord? record)
    {
        FinishKeyChange();
        string staged = PkiDirectory.Staged(MachineLayout.MemberKey);
        string pin = files.PinOf(staged);
        if (record?.MachineKeys.Any(known => known.Key == pin && known.Ca == record.Ca.Pin) != true)
            files.MakeKey(staged);
        return files.PinOf(staged);
    }

    /// <summary>Changes to the staged key, which the record must have, and to a new key for root.</summary>
    /// <exception cref="CryptographicException">The CA cannot sign.</exception>
    public void ChangeKeys(ClusterRecord record, DateTimeOffset now)
    {
        Trust(record);
        Stage(MachineLayout.MemberKey, record, now);
        files.PutInPlace(MachineLayout.MemberKey, MachineLayout.PeerCertificate, MachineLayout.ServerCertificate);
        ChangeRootKey(record, now);
    }

    /// <summary>The renaming of the key decides a change. After a crash its certificates follow here, before the machine shows them to anybody.</summary>
    public void FinishKeyChange()
    {
        if (!files.IsStaged(MachineLayout.MemberKey))
            files.PutInPlace(MachineLayout.PeerCertificate, MachineLayout.ServerCertificate);
    }

    /// <summary>A standby serves no client, so this machine's own URLs count only as a voter's, or while the record has no others.</summary>
    private ConnectionFile ConnectionTo(string[] voters) => new()
    {
        Endpoints = voters.Length > 0 ? [.. voters.Distinct().OrderByDescending(member.AdvertiseClientUrls.Contains)] : [.. member.AdvertiseClientUrls],
        CaCert = MachineLayout.Ca,
        Cert = MachineLayout.RootCertificate,
        Key = MachineLayout.RootKey,
    };

    private void ChangeRootKey(ClusterRecord record, DateTimeOffset now)
    {
        files.MakeKey(PkiDirectory.Staged(MachineLayout.RootKey));
        Stage(MachineLayout.RootKey, record, now);
        files.PutInPlace(MachineLayout.RootKey, MachineLayout.RootCertificate);
    }

    private void Stage(string keyFile, ClusterRecord record, DateTimeOffset now)
    {
        foreach (Wanted wanted in _wanted.Where(wanted => wanted.KeyFile == keyFile))
            files.Write(PkiDirectory.Staged(wanted.File), Sign(wanted, PkiDirectory.Staged(keyFile), record, now));
    }

    /// <summary>Root's certificate names the machine's key, and so ends with it.</summary>
    private string Sign(Wanted wanted, string keyFile, ClusterRecord record, DateTimeOffset now)
    {
        StampedSerial? serial = wanted.IsRoot ? new(record.Stamp, Owner) : null;
        return record.Ca.Open(files.Keys).Issue(wanted.Subject, files.PublicKeyOf(keyFile), now, Lifetime, serial) + ChainOf(record, now);
    }

    /// <summary>A new certificate would make copies of the key work again. A missing one may have been revoked too.</summary>
    private bool HasRevokedRoot(ClusterRecord record)
    {
        using X509Certificate2? root = Load(MachineLayout.RootCertificate);
        StampedSerial serial = (root is null ? null : StampedSerial.Read(root.SerialNumberBytes.Span)) ?? new(0, Owner);
        return serial.Owner != Owner || record.Holders.Any(holder => holder.User == AuthView.Root && serial.Stamp < holder.ValidFrom);
    }

    private static IEnumerable<string> HostsOf(IEnumerable<string> urls) =>
        urls.Select(EtcdUrl.Parse).Where(static url => !url.IsSocketFile).Select(static url => url.Host).Distinct();

    /// <summary>The cross certificate outlasts the old CA's retirement, because some clients read their CA file only at their start.</summary>
    private static string ChainOf(ClusterRecord record, DateTimeOffset now)
    {
        if (record.Ca.CrossCertificate.Length == 0)
            return "";
        using X509Certificate2 cross = X509Certificate2.CreateFromPem(record.Ca.CrossCertificate);
        return cross.NotAfter.ToUniversalTime() > now + (record.OldCa is null ? Lifetime : TimeSpan.Zero) ? record.Ca.CrossCertificate : "";
    }

    /// <summary>Age alone never shortens a certificate, so a clock that jumps back does no harm.</summary>
    private bool IsDue(Wanted wanted, RecordedCa ca, DateTimeOffset now)
    {
        using X509Certificate2 issuer = X509Certificate2.CreateFromPem(ca.Certificate);
        using X509Certificate2? present = Load(wanted.File);
        if (present is null || present.Issuer != issuer.Subject || ClusterCa.PinOf(present.PublicKey) != ClusterCa.PinOf(files.PublicKeyOf(wanted.KeyFile)))
            return true;
        if (wanted.IsRoot && StampedSerial.Read(present.SerialNumberBytes.Span) is null)
            return true;
        byte[]? names = present.Extensions.OfType<X509SubjectAlternativeNameExtension>().FirstOrDefault()?.RawData;
        if (wanted.Subject.Hosts.Count > 0 && !Authority.NamesOf(wanted.Subject.Hosts).RawData.AsSpan().SequenceEqual(names))
            return true;
        return present.NotAfter < issuer.NotAfter && present.NotAfter.ToUniversalTime() - now < Lifetime - RenewalAge;
    }

    private X509Certificate2? Load(string name)
    {
        try
        {
            return X509Certificate2.CreateFromPem(files.Text(name));
        }
        catch (CryptographicException)
        {
            return null;
        }
    }

    private sealed record Wanted(string File, string KeyFile, Subject Subject)
    {
        public bool IsRoot => File == MachineLayout.RootCertificate;
    }
}
