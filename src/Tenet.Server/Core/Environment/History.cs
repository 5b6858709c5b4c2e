using System.Globalization;
using Tenet.Foundation;
using Tenet.Foundation.Checksums;
using Tenet.Foundation.Files;
using Tenet.Foundation.Text;
using Tenet.Raft;

namespace Tenet.Server;

/// <summary>
/// Facts about a member's committed entries that tell them from those of another cluster with the same IDs (docs/spec/histories.md). Any of them may be
/// missing, but none may be a guess: a false fork is an outage.
/// </summary>
/// <param name="Origin">A hash of the data that the cluster began with; 0 if unknown.</param>
/// <param name="Last">The last entry that is known to be committed; term 0 if unknown.</param>
/// <param name="Markers">By ascending term.</param>
internal sealed record History(ulong Origin, EntryId Last, IReadOnlyList<TermMarker> Markers)
{
    /// <summary>The origin of a cluster that began without keys.</summary>
    public const ulong Founded = 1;

    private const string Version = "1";
    private const int MarkersMax = 32;

    /// <summary>A cluster that is founded or restored again repeats the first terms, so their markers stay.</summary>
    private const int OldestKept = 8;

    private static readonly LineFile File = new(DataFiles.History, "tenet-history");

    public static History Unknown { get; } = new(0, default, []);

    /// <summary>Reads the file in a member's directory. A damaged one counts as missing.</summary>
    public static History Read(IFileSystem files, string memberDirectory) => Parse(File.Read(files, memberDirectory));

    /// <summary>Reads what <see cref="ToString"/> writes. Anything else is unknown.</summary>
    public static History Parse(string? text)
    {
        if (text?.Split(' ') is not [Version, var origin, var last, .. { Length: <= MarkersMax } rest])
            return Unknown;
        List<TermMarker> markers = [];
        foreach (string word in rest)
        {
            if (Numbers(word) is not [var term, var index, var hash])
                return Unknown;
            markers.Add(new TermMarker(new EntryId(term, index), hash));
        }

        return (Numbers(origin), Numbers(last)) is ([var begun], [var lastTerm, var lastIndex]) ? new History(begun, new EntryId(lastTerm, lastIndex), markers) : Unknown;
    }

    public static string ForkAdvice(MemberOptions options) =>
        "the other members have another history with the same cluster ID: the cluster was founded, restored or rolled back without this member's data. "
        + "To go back to this data, stop the others, and start them with their earlier disks or this member with --force-new-cluster. "
        + $"To go on with theirs, stop this member, move {options.MemberDirectory} elsewhere, and start it with --initial-cluster-state existing";

    public void Write(IFileSystem files, string memberDirectory) => File.Write(files, memberDirectory, ToString());

    /// <summary>True if no single log can have both histories. False also if that cannot be told.</summary>
    public bool IsForkOf(History other) => Difference(other) is not null;

    /// <summary>What proves a fork, for the operator; null if nothing does.</summary>
    public string? Difference(History other)
    {
        if (HasOtherOrigin(other))
            return Origin == Founded || other.Origin == Founded ? "only one side was restored from a snapshot" : "they were restored from different snapshots";
        bool differs = Excludes(other.Last) || other.Markers.Any(Excludes);
        return differs ? "they have committed different entries" : null;
    }

    public bool HasOtherOrigin(History other) => Origin != 0 && other.Origin != 0 && Origin != other.Origin;

    /// <summary>The index of the newest marker that both have; 0 if there is none. Their logs are equal up to it.</summary>
    public ulong SharedUpTo(History other) => Markers.LastOrDefault(other.Markers.Contains).Id.Index;

    /// <summary>Moves the last entry on to a later committed one. An unknown history stays unknown.</summary>
    public History UpTo(EntryId committed) => Last.Term > 0 && committed.Term >= Last.Term && committed.Index > Last.Index ? this with { Last = committed } : this;

    public History With(TermMarker marker) => this with { Markers = Bounded([.. Markers, marker]) };

    /// <summary>Adds the facts of a history that is known to equal this one up to an index.</summary>
    public History Learn(History other, ulong upTo) => this with
    {
        Origin = Origin != 0 ? Origin : other.Origin,
        Markers = Bounded([.. Markers.Union(other.Markers.Where(marker => marker.Id.Index <= upTo)).OrderBy(static marker => marker.Id.Term)]),
    };

    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{Version} {Origin:x} {Last.Term:x}.{Last.Index:x}")
        + string.Concat(Markers.Select(static marker => string.Create(CultureInfo.InvariantCulture, $" {marker.Id.Term:x}.{marker.Id.Index:x}.{marker.Hash:x}")));

    private static TermMarker[] Bounded(TermMarker[] markers) =>
        markers.Length <= MarkersMax ? markers : [.. markers[..OldestKept], .. markers[^(MarkersMax - OldestKept)..]];

    private static List<ulong> Numbers(string word)
    {
        List<ulong> numbers = [];
        foreach (string part in word.Split('.'))
        {
            if (!HexId.TryParse(part, out ulong number))
                return [];
            numbers.Add(number);
        }

        return numbers;
    }

    /// <summary>In one log, an entry of a later term has a higher index.</summary>
    private static bool AreOutOfOrder(EntryId one, EntryId other) =>
        (one.Term < other.Term && one.Index >= other.Index) || (other.Term < one.Term && other.Index >= one.Index);

    private bool Excludes(TermMarker other) => Excludes(other.Id) || Markers.Any(own => own.Id.Term == other.Id.Term && own != other);

    private bool Excludes(EntryId other) => AreOutOfOrder(Last, other) || Markers.Any(own => AreOutOfOrder(own.Id, other));
}

/// <summary>The first request that was committed in a term. Its request ID holds the start time of a process, so no other cluster has the same entry.</summary>
/// <param name="Id">The entry.</param>
/// <param name="Hash">The hash of its data.</param>
internal readonly record struct TermMarker(EntryId Id, ulong Hash)
{
    public static TermMarker Of(in Entry entry) => new(new EntryId(entry.Term, entry.Index), Fnv1a64.Compute(entry.Data.Span));
}
