using System.Security.Cryptography.X509Certificates;
using Tenet.Foundation.Certificates;
using Tenet.Foundation.Certificates.Verification;
using Tenet.Protocol.Tenetpb;
using Tenet.State.Auth;

namespace Tenet.Server.Features.Pki;

/// <summary>The one rule for what a record revokes (docs/spec/cluster-record.md). It is asked at handshakes and after changes of the record, never for a call.</summary>
internal sealed class RevokedCertificates : IRevokedCertificates
{
    private readonly HashSet<string> _issuers;
    private readonly HashSet<string> _retiredIssuers;
    private readonly HashSet<string> _users;
    private readonly Dictionary<string, long> _validFrom;
    private readonly HashSet<string> _machineKeys;
    private readonly HashSet<string> _owners;
    private readonly HashSet<string> _rootKeys;

    /// <param name="record">Nobody may change it.</param>
    /// <param name="earlier">What this replaces. A retired CA's revocations leave the record a moment before the CA leaves the files.</param>
    public RevokedCertificates(ClusterRecord record, RevokedCertificates? earlier = null)
    {
        Record = record;
        _issuers = [.. record.TrustedCas().Select(NameOf)];
        _retiredIssuers = [.. earlier?._retiredIssuers.Union(earlier._issuers).Except(_issuers) ?? []];
        _users = [.. record.TrustedCas().SelectMany(static ca => ca.Users)];
        _validFrom = record.Holders.ToDictionary(static holder => holder.User, static holder => holder.ValidFrom);
        RecordedKey[] revoked = [.. MachineKeys.Revoked(record)];
        _machineKeys = [.. revoked.Select(static known => known.Key)];
        _owners = [.. _machineKeys.Select(StampedSerial.OwnerOf)];
        _rootKeys = [.. revoked.Select(static known => known.RootKey)];
        if (earlier is not null)
            Generation = earlier.Generation + (_machineKeys.IsSubsetOf(earlier._machineKeys) && _issuers.IsSupersetOf(earlier._issuers) ? 0 : 1);
    }

    public ClusterRecord Record { get; }

    public int Generation { get; }

    public bool Contains(Certificate leaf)
    {
        string issuer = Convert.ToHexString(leaf.Issuer.Span);
        if (!_issuers.Contains(issuer))
            return _retiredIssuers.Contains(issuer);
        if (leaf.CommonName.StartsWith(ClusterCa.ReservedPrefix, StringComparison.Ordinal))
            return _machineKeys.Contains(ClusterCa.PinOfKey(leaf.Key.Raw.Span));
        StampedSerial? serial = StampedSerial.Read(Convert.FromHexString(leaf.Serial));
        if ((serial?.Stamp ?? 0) < _validFrom.GetValueOrDefault(leaf.CommonName))
            return true;
        return serial switch
        {
            { Owner: { } owner } => _owners.Contains(owner),

            // A later stamp than the record's is of an issue that this member has not applied yet.
            { Stamp: var stamp } => stamp <= Record.Stamp && !(_users.Contains(leaf.CommonName) && _validFrom.ContainsKey(leaf.CommonName)),
            null when leaf.CommonName == AuthView.Root => MayBeOfRemovedMachine(leaf),
            null => !_users.Contains(leaf.CommonName),
        };
    }

    private static string NameOf(RecordedCa ca)
    {
        using X509Certificate2 certificate = X509Certificate2.CreateFromPem(ca.Certificate);
        return Convert.ToHexString(certificate.SubjectName.RawData);
    }

    /// <summary>An older machine has not said which key it has for root. Only the expiry tells its certificate from a person's.</summary>
    private bool MayBeOfRemovedMachine(Certificate root)
    {
        if (_rootKeys.Contains(ClusterCa.PinOfKey(root.Key.Raw.Span)))
            return true;
        long end = root.NotAfter.ToUnixTimeSeconds();

        // Older versions read the clock once more for the record.
        bool IsIt(RecordedCertificate issued) => issued.User == AuthView.Root && issued.Expires - end is 0 or 1;
        return end <= Record.UnstampedRootsUntil && !Record.TrustedCas().Any(ca => ca.ShortLived.Any(IsIt));
    }
}
