namespace Tenet.Client.Backups;

/// <summary>Whether the archive is well, and if not, what to do.</summary>
/// <param name="Code">A word for programs.</param>
/// <param name="Text">The same for people.</param>
internal sealed record ArchiveVerdict(string Code, string Text)
{
    private static readonly ArchiveVerdict Well = new("well", "the archive is well");

    public bool IsWell => this == Well;

    public HealthState State => Code switch
    {
        "well" => HealthState.Well,
        "cannot_tell" or "unsupported" => HealthState.Unknown,
        _ => HealthState.Impaired,
    };

    public static ArchiveVerdict Of(ArchiveSurvey survey) => survey switch
    {
        { Writers: [] } => WithoutWriter(survey),
        { WriterProblems: [_, ..], Problems.Count: int count } => new("problems", $"the archive is not well: {count} problem{(count == 1 ? "" : "s")}. The writer's log has more"),
        { Obstacles: [_, ..] } => new("problems", "the archive is not well: it is written now, but not every member could continue it"),
        { Doubts: [_, ..] } => new("cannot_tell", "cannot tell whether the archive is well: it is written now, but not every member has confirmed that it could continue it"),
        _ => Well,
    };

    private static ArchiveVerdict WithoutWriter(ArchiveSurvey survey)
    {
        ArchiveAnswer[] tenets = [.. survey.Answers.Where(static answer => answer.Status is not null).DistinctBy(static answer => answer.MemberId)];
        ArchiveAnswer[] configured = [.. tenets.Where(static answer => answer.Status!.Place.Length > 0)];
        string unaware = string.Join(", ", survey.Answers.Where(static answer => answer is { Status: null, Failure: null }).Select(answer => survey.Words.Name(answer.Endpoint)));
        if (survey.Unknown().ToArray() is [_, ..] unknown)
        {
            string others = tenets.Length > 0 && configured.Length == 0 ? " The members that answered have no --backup-url." : "";
            string advice = survey.IsConfined && survey.Answers.All(static answer => answer.Failure is null)
                ? "Ask in the leader's process, or with a client whose endpoints are client URLs of the members"
                : "Check that these members run, and that --endpoints, --user and the flags for TLS reach them. The user needs the role root";
            return new("cannot_tell", $"cannot tell whether the archive is written: no writer answered, and nothing is known of {string.Join("; ", unknown)}.{others} {advice}");
        }

        if (configured.Length > 0)
        {
            string place = survey.Words.Sentence(configured[0].Status!.Place);
            return new("no_writer", $"no member writes the archive {place}, though it is configured on {string.Join(", ", configured.Select(survey.NameOf))}. "
                + "A new leader begins within --backup-interval, a follower later, and a leader of an older release writes without saying so. "
                + "If this lasts, check with `tenetctl status` that there is a leader, give all members the same --backup-url, and read their logs");
        }

        // A proxy in front of the members knows no archive either, but says nothing about them.
        return survey.List!.Members.All(member => !survey.HasStarted(member) || tenets.Any(answer => answer.MemberId == member.ID)) && tenets.Length > 0
            ? new("not_configured", "no archive is configured: start the members with --backup-url")
            : new("unsupported", $"no member reports an archive: etcd, an older Tenet or a gRPC proxy answers at {unaware}. "
                + "Run a current Tenet with --backup-url on the members, or use `tenetctl snapshot save`. `tenetutl backup list` shows what an older Tenet has archived");
    }
}
