using Tenet.Protocol.Tenetpb;

namespace Tenet.Ctl.Pki;

/// <summary>What the cluster's record says about one user's certificates. An older member records only the expiry of the last.</summary>
internal sealed class RecordedUser(ClusterRecord record, string name, RecordedHolder? holder, RecordedCa? signer, RecordedCertificate? shortLived)
{
    public string Name => name;

    /// <summary>True if the record would look the same had the user's files expired.</summary>
    public bool MayBeForgotten => record.HasForgottenUsers && holder is null && signer is null;

    /// <summary>The lifetime that was last asked for; 0 for that of the CA.</summary>
    public long Seconds => shortLived is { } last ? last.Expires - last.Issued : holder?.Seconds ?? 0;

    /// <summary>True if members would take a certificate from an older member for a revoked one.</summary>
    public bool NeedsStamp => holder?.ValidFrom > 0;

    /// <summary>The last ones, oldest first. A serial number that is not known is empty.</summary>
    public IEnumerable<IssuedCertificate> Certificates
    {
        get
        {
            if (signer is null)
                return [];
            IssuedCertificate last = new() { Expires = shortLived?.Expires ?? signer.Expires };
            IssuedCertificate[] listed = [.. holder?.Certificates.Where(issued => IsOf(record.Ca, issued) || IsOf(record.OldCa, issued)) ?? []];
            return listed.LastOrDefault()?.Expires == last.Expires ? listed : [.. listed, last];
        }
    }

    public static RecordedUser Of(ClusterRecord record, string name) =>
        AllOf(record).FirstOrDefault(user => user.Name == name) ?? new(record, name, record.Holders.FirstOrDefault(listed => listed.User == name), null, null);

    /// <summary>The users that have files, each with the newer CA that lists it.</summary>
    public static IEnumerable<RecordedUser> AllOf(ClusterRecord record)
    {
        ILookup<string, RecordedHolder> holders = record.Holders.ToLookup(static listed => listed.User);
        IEnumerable<RecordedUser> all =
            from ca in new[] { record.Ca, record.OldCa }.OfType<RecordedCa>()
            let ending = ca.ShortLived.ToLookup(static issued => issued.User)
            from user in ca.Users
            select new RecordedUser(record, user, holders[user].FirstOrDefault(), ca, ending[user].FirstOrDefault());
        return all.DistinctBy(static user => user.Name);
    }

    private static bool IsOf(RecordedCa? ca, IssuedCertificate issued) => ca?.Pin.StartsWith(issued.Ca, StringComparison.Ordinal) == true;
}
