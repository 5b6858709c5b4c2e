using Tenet.Protocol.Errors;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Records;

namespace Tenet.Server.Features.Pki;

/// <summary>Decides which issues of one change fit into the record. New users stop first, so that the present ones can still be renewed.</summary>
internal sealed class UserLimit(ClusterRecord record)
{
    /// <summary>More than one issue adds, with a name of 64 characters of three bytes.</summary>
    private const int IssueBytesMax = 768;

    /// <summary>An older member counts users against its one limit, so they leave it an eighth of that. It reads a peer's record of up to twice the limit.</summary>
    private static readonly (int New, int Renewed) BesideOlder = (RecordSize.OthersMax / 8 * 7, RecordSize.OthersMax / 2 * 3);

    private static readonly (int New, int Renewed) Own = (RecordSize.UsersMax / 3 * 2, RecordSize.UsersMax);

    private readonly RecordedMachine? _older = record.Machines.FirstOrDefault(static machine => machine is { TakesLargeRecord: false, AwaitedUntil: 0 });
    private readonly int _usersBytes = RecordSize.OfUsers(record);
    private readonly int _allBytes = record.CalculateSize();
    private int _taken;

    /// <returns>Null if the user may get a certificate.</returns>
    public EtcdError? Take(string user)
    {
        int wanted = _taken + IssueBytesMax;
        bool isRenewal = UserCertificates.HasFiles(record, user);
        if (_usersBytes + wanted > (isRenewal ? Own.Renewed : Own.New))
            return PkiErrors.TooManyUsers;
        if (_older is not null && _allBytes + wanted > (isRenewal ? BesideOlder.Renewed : BesideOlder.New))
            return PkiErrors.TooManyUsersForOlder(_older.Name);
        _taken = wanted;
        return null;
    }
}
