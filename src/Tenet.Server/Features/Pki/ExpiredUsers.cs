using Google.Protobuf;
using Tenet.Protocol.Tenetpb;
using Tenet.State.Auth;

namespace Tenet.Server.Features.Pki;

/// <summary>
/// Takes users out of the record whose certificates have all expired. Members refuse an unlisted user's certificates, so that revives none. And it ends
/// no valid one: the date may be wrong, so this member must also have seen the whole lifetime pass on its monotonic clock. Any thread.
/// </summary>
internal sealed class ExpiredUsers(TimeProvider clock)
{
    /// <summary>So many stay for the finding and for their last lifetime. With more, half of them go, so that the record changes seldom.</summary>
    public const int RememberedMax = 100;

    private readonly Lock _lock = new();

    /// <summary>When this member first saw each user's last serial number.</summary>
    private Dictionary<ByteString, long> _seenAt = [];

    public RecordedHolder[] In(ClusterRecord record)
    {
        RecordedHolder[] ending = [.. record.Holders.Concat(record.AbsentHolders).Where(static holder => holder.User != AuthView.Root && UserCertificates.LongestSeconds(holder) > 0)];
        long now = clock.GetTimestamp();
        long date = clock.GetUtcNow().ToUnixTimeSeconds();
        lock (_lock)
        {
            _seenAt = ending.Select(LastSerial).Distinct().ToDictionary(static serial => serial, serial => _seenAt.GetValueOrDefault(serial, now));
            return [.. ending.Where(holder => HasLived(holder) && holder.Certificates.All(issued => issued.Expires < date))];
        }

        bool HasLived(RecordedHolder holder) => clock.GetElapsedTime(_seenAt[LastSerial(holder)], now).TotalSeconds > UserCertificates.LongestSeconds(holder);
    }

    /// <summary>Those with the longest lifetimes stay, because somebody is most likely to miss them.</summary>
    public void Forget(ClusterRecord record)
    {
        // A member without revocations would list such a user again, and only its entry stands against a namesake's files.
        RecordedHolder[] expired = In(record);
        if (expired.Length <= RememberedMax || !record.Machines.All(static machine => machine.Revokes))
            return;
        HashSet<string> users = [.. expired.OrderBy(static holder => (holder.Seconds, holder.Certificates[^1].Expires)).SkipLast(RememberedMax / 2).Select(static holder => holder.User)];
        RecordedHolder[] revoked = [.. record.Holders.Where(holder => holder.WasRevoked && users.Contains(holder.User))];
        UserCertificates.Unlist(record, users.Contains);

        // A revocation stays for as long as its user exists.
        Array.ForEach(revoked, static holder => holder.Certificates.Clear());
        record.Holders.AddRange(revoked);
        record.HasForgottenUsers = true;
    }

    private static ByteString LastSerial(RecordedHolder holder) => holder.Certificates[^1].Serial;
}
