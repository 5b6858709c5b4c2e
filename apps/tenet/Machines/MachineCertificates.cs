using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Tenet.CommandLine;
using Tenet.Protocol.Tenetpb;
using Tenet.Server;
using Tenet.Server.Pki;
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

    public bool AreDue(ClusterRecord record, DateTimeOffset now) => _wanted.Any(wanted => IsDue(wanted, record.Ca, now));

    /// <summary>Writes the CAs and the endpoints of the record.</summary>
    public void Trust(ClusterRecord record)
    {
        files.Write(MachineLayout.Ca, record.Ca.Certificate + record.OldCa?.Certificate);
        files.Write(MachineLayout.Endpoints, Lines(member.AdvertiseClientUrls.Union(UrlsOf(standbys: false))));
        files.Write(MachineLayout.Standbys, Lines(UrlsOf(standbys: true)));

        IEnumerable<string> UrlsOf(bool standbys) =>
            record.Machines.Where(machine => machine.Standby == standbys).SelectMany(static machine => machine.ClientUrls).Order(StringComparer.Ordinal);

        static string Lines(IEnumerable<string> urls) => string.Concat(urls.Select(static url => url + "\n"));
    }

    /// <exception cref="CryptographicException">The CA cannot sign.</exception>
    public void Renew(ClusterRecord record, DateTimeOffset now)
    {
        Trust(record);
        Authority authority = record.Ca.Open(files.Keys);
        foreach (Wanted wanted in _wanted.Where(wanted => IsDue(wanted, record.Ca, now)))
            files.Write(wanted.File, authority.Issue(wanted.Subject, files.PublicKeyOf(wanted.KeyFile), now, Lifetime) + ChainOf(record, now));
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

    private sealed record Wanted(string File, string KeyFile, Subject Subject);
}
