using System.Globalization;
using Tenet.Archive;
using Tenet.Client.Past.Moments;
using Tenet.CommandLine;
using Tenet.Foundation.Text;
using Tenet.Undo.Moments;

namespace Tenet.Offline.Archives;

/// <summary>Converts between the moments and points that people type, and the states of an archive.</summary>
internal static class ArchiveMoment
{
    /// <returns>Null for the latest state.</returns>
    /// <exception cref="CommandException">It is no moment, or it is ambiguous.</exception>
    public static PastMoment? Parse(string text)
    {
        try
        {
            return text is "" or "latest" ? null : MomentText.Parse(text);
        }
        catch (FormatException wrong)
        {
            throw new CommandException(ExitCode.BadArguments, wrong.Message, wrong);
        }
    }

    /// <summary>For a flag that takes only a time or a duration. There 0 is a duration, as in Go.</summary>
    /// <exception cref="CommandException">It is neither.</exception>
    public static PastMoment ParseTime(string text) => Parse(text.Trim() == "0" ? "0s" : text) switch
    {
        { Time: not null } moment => moment,
        { Point: null } => throw new CommandException(ExitCode.BadArguments, $"'{text}' is only a number: type @{text.Trim()} for seconds since 1970, or add a unit as in 10m"),
        _ => throw new CommandException(ExitCode.BadArguments, $"'{text}' is not a time: give it with --to"),
    };

    /// <exception cref="CommandException">It is no moment, or it is ambiguous.</exception>
    public static ArchiveTarget Target(string text) => Target(Parse(text));

    public static ArchiveTarget Target(PastMoment? moment) => moment?.Point switch
    {
        null => new(moment?.Revision, moment?.Time),
        { Entry: 0 } point => new(point.Revision, point.Time) { Cluster = HexId.Text(point.Cluster) },
        var point => new(point.Revision, null, point.Entry) { Cluster = HexId.Text(point.Cluster) },
    };

    /// <summary>The point of a state. An index of 0 and a default time mean "not known".</summary>
    /// <exception cref="ArchiveException">The timeline's folder has been renamed.</exception>
    public static PastPoint PointOf(string cluster, ArchivePoint state) => ulong.TryParse(cluster, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong id)
        ? new(id, state.Revision, state.Index, state.Time == default ? null : state.Time)
        : throw new ArchiveException($"the archive's folder {cluster} is not named after a cluster ID: move it out of the archive");

    /// <summary>The refusal of a moment that may mean several states.</summary>
    public static ArchiveException Ambiguous(string reason, IEnumerable<PastPoint> candidates)
    {
        string points = string.Join(" or ", candidates.Distinct());
        return new ArchiveException(points.Length == 0 ? reason : $"{reason}. Or give a point: {points}");
    }
}
