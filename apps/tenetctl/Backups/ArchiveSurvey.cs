using Tenet.Ctl.Usage;
using Tenet.Foundation.Text;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Ctl.Backups;

/// <summary>What the members have said about the archive.</summary>
/// <param name="Answers">One for each address that has answered or failed.</param>
/// <param name="Writers">The members that say that they write, the leader first.</param>
/// <param name="List">The members; null if no endpoint has listed them.</param>
internal sealed record ArchiveSurvey(IReadOnlyList<ArchiveAnswer> Answers, IReadOnlyList<ArchiveAnswer> Writers, MemberListResponse? List)
{
    /// <summary>One sentence for each member that could not continue the archive.</summary>
    public IReadOnlyList<string> Obstacles { get; init; } = [];

    /// <summary>One sentence for each member of which that is not known.</summary>
    public IReadOnlyList<string> Doubts { get; init; } = [];

    /// <summary>All that keeps the archive from being well.</summary>
    public IReadOnlyList<string> Problems => [.. WriterProblems, .. Obstacles, .. Doubts];

    /// <summary>The problems of all writers. If there are several writers, each problem begins with a name.</summary>
    public IReadOnlyList<string> WriterProblems =>
        [.. Writers.SelectMany(writer => writer.Status!.Problems.Select(problem => (Writers.Count > 1 ? $"{NameOf(writer)}: " : "") + PrintedText.Sentence(problem)))];

    /// <summary>Gets the name of a member that has answered, or its ID.</summary>
    public string NameOf(ArchiveAnswer answer) => List?.Members.FirstOrDefault(member => member.ID == answer.MemberId) is { } member ? NameOf(member) : HexId.Text(answer.MemberId);

    /// <summary>Describes each member that may be the writer, because nothing is known about it.</summary>
    public IEnumerable<string> Unknown()
    {
        if (List is null)
        {
            string[] failed = [.. Answers.Where(static answer => answer.Failure is not null).Select(Failed)];
            return failed.Length > 0 ? failed : ["the other members (the member list could not be read)"];
        }

        // A member without client URLs has never started.
        return from member in List.Members
               where member.ClientURLs.Count > 0 && !Answers.Any(answer => answer.MemberId == member.ID)
               let tried = Answers.Where(answer => member.ClientURLs.Contains(answer.Endpoint)).ToArray()
               where !tried.Any(static answer => answer is { Status: null, Failure: null })
               select $"{NameOf(member)} at {string.Join(" and ", tried.Select(Failed))}";
    }

    public static string NameOf(Member member) => member.Name.Length > 0 ? PrintedText.Name(member.Name) : HexId.Text(member.ID);

    private static string Failed(ArchiveAnswer answer) => $"{PrintedText.Name(answer.Endpoint)} ({answer.Failure ?? "another member answers there"})";
}
