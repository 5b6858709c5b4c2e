using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Client;

/// <summary>The result of a deletion.</summary>
/// <param name="Revision">The revision of the store after the deletion.</param>
/// <param name="Deleted">The number of deleted keys.</param>
/// <param name="Previous">The deleted keys and values, if they were requested.</param>
public sealed record DeleteResult(long Revision, long Deleted, IReadOnlyList<KeyValue> Previous)
{
    /// <summary>Returns the number of deleted keys and those that were requested, for logs and debuggers.</summary>
    public override string ToString() => $"{Deleted} keys deleted at revision {Revision}{(Previous.Count > 0 ? ": " : "")}{string.Join(", ", Previous)}";

    internal static DeleteResult From(DeleteRangeResponse response) => new(response.Header?.Revision ?? 0, response.Deleted, KeyValue.From(response.PrevKvs));
}
