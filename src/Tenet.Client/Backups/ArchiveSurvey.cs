using Tenet.Client.Calls;
using Tenet.Client.Surveys;
using Tenet.Foundation.Text;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Client.Backups;

/// <summary>What the members have said about the archive.</summary>
/// <param name="Answers">One for each address that has answered or failed.</param>
/// <param name="Writers">The members that say that they write, the leader first.</param>
/// <param name="List">The members; null if no endpoint has listed them.</param>
/// <param name="Words">Words all sentences.</param>
internal sealed record ArchiveSurvey(IReadOnlyList<ArchiveAnswer> Answers, IReadOnlyList<ArchiveAnswer> Writers, MemberListResponse? List, Wording Words)
{
    /// <inheritdoc cref="SurveyLink.IsConfined"/>
    public bool IsConfined { get; init; }

    /// <summary>One sentence for each member that could not continue the archive.</summary>
    public IReadOnlyList<string> Obstacles { get; init; } = [];

    /// <summary>One sentence for each member of which that is not known.</summary>
    public IReadOnlyList<string> Doubts { get; init; } = [];

    /// <summary>All that keeps the archive from being well.</summary>
    public IReadOnlyList<string> Problems => [.. WriterProblems, .. Obstacles, .. Doubts];

    /// <summary>The problems of all writers. If there are several writers, each problem begins with a name.</summary>
    public IReadOnlyList<string> WriterProblems =>
        [.. Writers.SelectMany(writer => writer.Status!.Problems.Select(problem => (Writers.Count > 1 ? $"{NameOf(writer)}: " : "") + Words.Sentence(problem)))];

    /// <summary>Gets the name of a member that has answered, or its ID.</summary>
    public string NameOf(ArchiveAnswer answer) => List?.Members.FirstOrDefault(member => member.ID == answer.MemberId) is { } member ? NameOf(member) : HexId.Text(answer.MemberId);

    /// <summary>Why no member has said anything about the archive; null if one has. A refusal says more than a member that is down.</summary>
    public CallException? Refusal()
    {
        if (Answers.Any(static answer => answer.Status is not null))
            return null;
        CallException? failure = Answers.Select(static answer => answer.Error).OfType<CallException>()
            .MinBy(static error => (!FailureKinds.IsDenied(error), error is not UnsupportedException, !FailureKinds.IsTemporary(error)));
        return FailureKinds.Typed(failure ?? CallStatus.DeadlineExceeded());
    }

    /// <summary>Describes each member that may be the writer, because nothing is known about it.</summary>
    public IEnumerable<string> Unknown()
    {
        if (List is null)
        {
            string[] failed = [.. Answers.Where(static answer => answer.Failure is not null).Select(Failed)];
            return failed.Length > 0 ? failed : ["the other members (the member list could not be read)"];
        }

        return from member in List.Members
               where HasStarted(member) && !Answers.Any(answer => answer.MemberId == member.ID)
               let tried = Answers.Where(answer => member.ClientURLs.Contains(answer.Endpoint)).ToArray()
               where !tried.Any(static answer => answer is { Status: null, Failure: null })
               let isOutOfReach = IsConfined && tried.All(static answer => answer.Failure is null)
               select isOutOfReach ? $"{NameOf(member)} ({SurveyLink.OutOfReach})" : $"{NameOf(member)} at {string.Join(" and ", tried.Select(Failed))}";
    }

    /// <summary>A member tells its client URLs at its start. One within a process may have none.</summary>
    public bool HasStarted(Member member) => member.ClientURLs.Count > 0 || (IsConfined && member.Name.Length > 0);

    public string NameOf(Member member) => member.Name.Length > 0 ? Words.Name(member.Name) : HexId.Text(member.ID);

    private string Failed(ArchiveAnswer answer) => $"{Words.Name(answer.Endpoint)} ({answer.Failure ?? "another member answers there"})";
}
