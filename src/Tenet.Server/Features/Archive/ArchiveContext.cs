using Tenet.Archive;
using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Text;
using Tenet.Server.Messages;

namespace Tenet.Server.Features.Archive;

/// <summary>What all parts that write a member's archive share.</summary>
internal sealed class ArchiveContext(LocalMember member, IEngineView state, IFileSystem files, ArchiveObjects objects, AppliedMarks marks)
{
    /// <summary>The time between two writes, as a share of the interval. The rest is for the write, which must be durable within the interval.</summary>
    private const double PeriodShare = 0.75;

    private const int LooksPerCopy = 144;
    private const int PeriodsToArchive = 20;

    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(20);

    public LocalMember Member => member;

    public ArchiveObjects Objects => objects;

    public AppliedMarks Marks => marks;

    public string Cluster { get; } = HexId.Text(member.ClusterId);

    public OwnLog OwnLog { get; } = new(member.Options, state, files);

    public ArchiveStatus Status { get; } = new(member, objects.Store.Place);

    /// <summary>The archive in a log line.</summary>
    public LogField Field { get; } = new("archive", objects.Store.Place);

    /// <summary>The time between two writes of entries.</summary>
    public TimeSpan Period { get; } = member.Options.ArchiveInterval * PeriodShare;

    /// <summary>The time between two rounds of upkeep: ten minutes, unless a test has shortened the day.</summary>
    public TimeSpan LookInterval => TimeSpan.FromTicks(Math.Max(Period.Ticks, member.Options.ArchiveCopyInterval.Ticks / LooksPerCopy));

    /// <exception cref="IOException">The store does not answer.</exception>
    public ArchiveCatalog ReadCatalog(CancellationToken cancellation) => ArchiveCatalog.Read(objects, Cluster, cancellation);

    /// <summary>Has the entries up to an index written now.</summary>
    /// <param name="index">An entry that has been applied.</param>
    /// <param name="failure">Makes the exception for the case that they are not.</param>
    /// <returns>The pauses until they are in the archive.</returns>
    public IEnumerable<TimeSpan> AwaitArchived(ulong index, Func<string, IOException> failure)
    {
        TimeSpan deadline = member.Now + PeriodsToArchive * Period + member.Options.RequestTimeout;
        bool hasAsked = false;
        while (!(Status.Facts.Tail?.Last.Index >= index))
        {
            if (member.Now > deadline || (hasAsked && Status.Has(ArchiveTrouble.Write)))
                throw failure("the latest entries have not reached the archive");

            // The entry gets its mark a moment after it was applied.
            if (!hasAsked && marks.Latest.Point.Index >= index)
            {
                Status.RequestWrite();
                hasAsked = true;
            }

            yield return Poll;
        }
    }

    /// <summary>Of the objects with the latest state, the one whose time is nearest to the clock; null if there is none.</summary>
    public ObjectName? Newest(IEnumerable<ObjectName> names) => names.OrderByDescending(static each => each.Last.Index).ThenBy(AgeOf).FirstOrDefault();

    /// <summary>An object from the future is as much in doubt as an old one, so its age is positive too.</summary>
    public TimeSpan AgeOf(ObjectName name) => (member.Clock.GetUtcNow() - name.Last.Time).Duration();
}

/// <summary>The end of the archive, from which a writer goes on.</summary>
/// <param name="Object">The last object with entries.</param>
/// <param name="Chain">The chain after its last entry.</param>
/// <param name="Link">Names the object if it has no chain of its own; otherwise null.</param>
internal sealed record ArchiveTail(ObjectName Object, ChainHash Chain, ArchiveLink? Link = null)
{
    public ArchivePoint Last => Object.Last;
}
