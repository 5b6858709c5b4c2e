using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Client;

/// <summary>Options of a read.</summary>
public sealed record RangeOptions
{
    internal static RangeOptions Default { get; } = new();

    /// <summary>The revision to read at; 0 for the latest.</summary>
    public long Revision { get; init; }

    /// <summary>The maximum number of keys to return; 0 for all.</summary>
    public long Limit { get; init; }

    /// <summary>
    /// True to accept the data of one member, which may be outdated. False to see all writes that were acknowledged before.
    /// </summary>
    public bool Serializable { get; init; }

    /// <summary>True to return keys without values.</summary>
    public bool KeysOnly { get; init; }

    /// <summary>True to return only the number of keys.</summary>
    public bool CountOnly { get; init; }

    /// <summary>The sort order; null sorts by key.</summary>
    public SortBy? Sort { get; init; }

    /// <summary>True to sort in descending order.</summary>
    public bool Descending { get; init; }

    /// <summary>Return only keys that were created at this revision or earlier; 0 for all.</summary>
    public long MaxCreateRevision { get; init; }

    /// <summary>Return only keys that were changed at this revision or later; 0 for all.</summary>
    public long MinModRevision { get; init; }

    internal RangeRequest ToRequest(KeyRange range)
    {
        RangeRequest request = new()
        {
            Key = range.Key,
            RangeEnd = range.End,
            Revision = Revision,
            Limit = Limit,
            Serializable = Serializable,
            KeysOnly = KeysOnly,
            CountOnly = CountOnly,
            MaxCreateRevision = MaxCreateRevision,
            MinModRevision = MinModRevision,
        };
        if (Sort is not null || Descending)
        {
            request.SortTarget = Sort switch
            {
                null or SortBy.Key => RangeRequest.Types.SortTarget.Key,
                SortBy.Version => RangeRequest.Types.SortTarget.Version,
                SortBy.CreateRevision => RangeRequest.Types.SortTarget.Create,
                SortBy.ModRevision => RangeRequest.Types.SortTarget.Mod,
                _ => RangeRequest.Types.SortTarget.Value,
            };
            request.SortOrder = Descending ? RangeRequest.Types.SortOrder.Descend : RangeRequest.Types.SortOrder.Ascend;
        }

        return request;
    }
}
