using Tenet.Protocol.Tenetpb;

namespace Tenet.Ctl.Pki;

/// <summary>What the cluster's record says about one user's certificates. An older member records only the expiry of the last.</summary>
internal sealed class RecordedUser(ClusterRecord record, string name)
{
    private readonly RecordedHolder? _holder = record.Holders.FirstOrDefault(holder => holder.User == name);
    private readonly RecordedCa? _ca = new[] { record.Ca, record.OldCa }.FirstOrDefault(ca => ca?.Users.Contains(name) == true);

    public string Name => name;

    /// <summary>The lifetime that was last asked for; 0 for that of the CA.</summary>
    public long Seconds => ShortLived is { } last ? last.Expires - last.Issued : _holder?.Seconds ?? 0;

    /// <summary>True if members would take a certificate from an older member for a revoked one.</summary>
    public bool NeedsStamp => _holder?.ValidFrom > 0;

    /// <summary>The last ones, oldest first. A serial number that is not known is empty.</summary>
    public IEnumerable<IssuedCertificate> Certificates
    {
        get
        {
            if (_ca is null)
                return [];
            IssuedCertificate last = new() { Expires = ShortLived?.Expires ?? _ca.Expires };
            IssuedCertificate[] listed = [.. _holder?.Certificates.Where(issued => IsOf(record.Ca, issued) || IsOf(record.OldCa, issued)) ?? []];
            return listed.LastOrDefault()?.Expires == last.Expires ? listed : [.. listed, last];
        }
    }

    private RecordedCertificate? ShortLived => _ca?.ShortLived.FirstOrDefault(issued => issued.User == name);

    public static IEnumerable<RecordedUser> AllOf(ClusterRecord record) => record.Ca.Users.Union(record.OldCa?.Users ?? []).Select(user => new RecordedUser(record, user));

    private static bool IsOf(RecordedCa? ca, IssuedCertificate issued) => ca?.Pin.StartsWith(issued.Ca, StringComparison.Ordinal) == true;
}
