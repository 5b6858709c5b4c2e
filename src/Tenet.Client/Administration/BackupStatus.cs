using Tenet.Client.Backups;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Client;

/// <summary>
/// Whether the continuous archive is well, as <c>tenetctl backup status</c> judges it. The facts come from the member that writes the archive, by
/// its clock. They are null if it does not know them, or if no writer has answered.
/// </summary>
public sealed class BackupStatus
{
    private readonly BackupStatusResponse? _writer;

    internal BackupStatus(ArchiveSurvey survey, ArchiveVerdict verdict)
    {
        State = verdict.State;
        Summary = verdict.Text;
        Problems = survey.Problems;
        if (survey.Writers is [var writer, ..])
            (_writer, Writer) = (writer.Status, survey.NameOf(writer));
    }

    /// <summary>
    /// Well only if the writer has no problem, and every member could continue the archive. It is impaired without an archive, and until a restore
    /// from a new one has been tested.
    /// </summary>
    public HealthState State { get; }

    /// <summary>The verdict in words.</summary>
    public string Summary { get; }

    /// <summary>What keeps an archive that is written from being well, one sentence each.</summary>
    public IReadOnlyList<string> Problems { get; }

    /// <summary>The name of the member that writes the archive.</summary>
    public string? Writer { get; }

    /// <summary>The address of the archive, without secrets.</summary>
    public string? Place => _writer?.Place;

    /// <summary>The time of the earliest state from which all later ones can be restored.</summary>
    public DateTimeOffset? RestorableFrom => TimeOf(_writer?.Oldest);

    /// <summary>When the archive last had all that the writer had applied.</summary>
    public DateTimeOffset? ArchivedUpTo => TimeOf(_writer?.Archived);

    /// <summary>The latest revision in the archive.</summary>
    public long? ArchivedRevision => _writer?.Archived?.Revision;

    /// <summary>When a restore from the archive last gave the same data as the writer has.</summary>
    public DateTimeOffset? RestoreTestedAt => TimeOf(_writer?.Proof);

    /// <summary>Returns the state and a line for each problem, for logs and debuggers.</summary>
    public override string ToString() => string.Join('\n', Problems.Prepend($"{State}: {Summary}").Select(PrintedBytes.Line));

    private static DateTimeOffset? TimeOf(BackupPoint? point) => point is { UnixNanos: not 0 } ? DateTimeOffset.UnixEpoch.AddTicks(point.UnixNanos / TimeSpan.NanosecondsPerTick) : null;
}
