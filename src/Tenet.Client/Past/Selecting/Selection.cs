using Tenet.Client.Past.Changes;
using Tenet.Client.Past.Moments;
using Tenet.Protocol.Mvccpb;
using AuthorKind = Tenet.Protocol.Tenetpb.Author.Types.Kind;

namespace Tenet.Client.Past.Selecting;

/// <summary>Some changes: those that meet all conditions. A history lists them, a diff sums them, an export saves what they replaced, a rollback inverts them.</summary>
internal sealed record Selection(KeySelector Keys)
{
    /// <summary>The changes after this state.</summary>
    public PastMoment? Since { get; init; }

    /// <summary>The changes up to this state; null for the present.</summary>
    public PastMoment? Until { get; init; }

    /// <summary>In place of a period.</summary>
    public RevisionSet? Only { get; init; }

    /// <summary>A user, or the name in a certificate.</summary>
    public string? Author { get; init; }

    public bool IsDeletionsOnly { get; init; }

    /// <summary>True if it has all changes of its keys in a period, so that two states tell their sum.</summary>
    public bool IsWholePeriod => Only is null && Author is null && !IsDeletionsOnly;

    /// <summary>True if that period lasts until now, so that undoing it makes the keys what they were at its start.</summary>
    public bool IsAllSince => IsWholePeriod && Until is null;

    /// <summary>The state before the first change; null if the selection has no beginning. Revision 1 is the empty store, and no change.</summary>
    public PastMoment? Start => Only is null ? Since : PastMoment.Of(Math.Max(1, Only.First - 1));

    /// <summary>The state after the last change; null for the present.</summary>
    public PastMoment? End => Only is null ? Until : PastMoment.Of(Only.Last);

    /// <summary>Judges a change of one of the keys, within the period.</summary>
    /// <returns>Null if that depends on an author who is not known.</returns>
    public bool? Has(Stamp stamp, Event change)
    {
        if (Only?.Contains(stamp.Revision) == false)
            return false;
        if (IsDeletionsOnly && change.Type != Event.Types.EventType.Delete)
            return false;
        if (Author is null)
            return true;
        return stamp.AuthorKind switch
        {
            AuthorKind.Named => stamp.AuthorName == Author,
            AuthorKind.Anonymous or AuthorKind.LeaseExpired => false,
            // A leader ends expired leases in root's name, so only root's own revocations look the same.
            AuthorKind.LeaseEnded when Author != "root" => false,
            _ => null,
        };
    }
}
