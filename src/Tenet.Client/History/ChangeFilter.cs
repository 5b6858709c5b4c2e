using Tenet.Client.Past.Moments;
using Tenet.Client.Past.Selecting;

namespace Tenet.Client;

/// <summary>Selects changes of keys, for <see cref="KeyHistory"/>. A change must meet all conditions.</summary>
public sealed record ChangeFilter
{
    /// <summary>Selects all changes of these keys.</summary>
    public ChangeFilter(KeyRange keys) => Keys = keys;

    /// <summary>The keys. Those that the user may not read are left out.</summary>
    public KeyRange Keys { get; }

    /// <summary>Only changes from this time on, by the clocks of the members.</summary>
    public DateTimeOffset? Since { get; init; }

    /// <summary>Only changes after this revision. It stands in place of <see cref="Since"/>.</summary>
    public long? AfterRevision { get; init; }

    /// <summary>Only changes before this time.</summary>
    public DateTimeOffset? Until { get; init; }

    /// <summary>Only changes up to and including this revision. It stands in place of <see cref="Until"/>.</summary>
    public long? UntilRevision { get; init; }

    /// <summary>Only the changes of these revisions. They stand in place of a period.</summary>
    public IReadOnlyCollection<long>? Revisions { get; init; }

    /// <summary>Only changes by this user, or by the client certificate with this name.</summary>
    public string? Author { get; init; }

    /// <summary>True to select only deletions.</summary>
    public bool DeletionsOnly { get; init; }

    /// <summary>What is wrong with it; null if nothing is.</summary>
    internal string? Problem => this switch
    {
        { Keys.Key: null or { IsEmpty: true } } => "the filter has no keys: name a key, a prefix or KeyRange.All",
        { Since: not null, AfterRevision: not null } => "set Since or AfterRevision, and not both",
        { Until: not null, UntilRevision: not null } => "set Until or UntilRevision, and not both",
        { Revisions: not null } and not { Since: null, AfterRevision: null, Until: null, UntilRevision: null } => "set Revisions or a period, and not both",
        { Revisions.Count: 0 } => "Revisions is empty",
        { Author: "" } => "Author is empty",
        _ when AfterRevision < 1 || UntilRevision < 1 || Revisions?.Min() < 1 => "the first revision is 1",
        _ => null,
    };

    /// <param name="keys">The keys as the cluster has them.</param>
    internal Selection ToSelection(KeySpan keys) => new(new KeySelector(keys))
    {
        Since = MomentOf(AfterRevision, Since),
        Until = MomentOf(UntilRevision, Until),
        Only = Revisions is null ? null : RevisionSet.Of(Revisions),
        Author = Author,
        IsDeletionsOnly = DeletionsOnly,
    };

    private static PastMoment? MomentOf(long? revision, DateTimeOffset? time) => (revision, time) switch
    {
        ({ } number, _) => PastMoment.Of(number),
        (_, { } known) => PastMoment.Of(known),
        _ => null,
    };
}
