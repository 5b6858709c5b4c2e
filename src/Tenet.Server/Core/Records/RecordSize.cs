using Tenet.Protocol.Tenetpb;

namespace Tenet.Server.Records;

/// <summary>The record's two limits. Users have their own, so they do not count against that of machines, tokens and quotas.</summary>
internal static class RecordSize
{
    /// <summary>Older versions have this limit for the whole record.</summary>
    public const int OthersMax = 256 * 1024;

    /// <summary>A change has the whole record, and etcd 3.5 reads no entry of 10 MiB from its log.</summary>
    public const int UsersMax = 9 * 1024 * 1024;

    public static int OfUsers(ClusterRecord record) =>
        new ClusterRecord { Holders = { record.Holders }, AbsentHolders = { record.AbsentHolders }, AbsentCas = { record.AbsentCas } }.CalculateSize() + OfUsers(record.Ca) + OfUsers(record.OldCa);

    public static int OfOthers(ClusterRecord record) => record.CalculateSize() - OfUsers(record);

    private static int OfUsers(RecordedCa? ca) => ca is null ? 0 : new RecordedCa { Users = { ca.Users }, ShortLived = { ca.ShortLived } }.CalculateSize();
}
