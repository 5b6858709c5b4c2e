using Tenet.State.Members;

namespace Tenet.Server.Peers;

/// <summary>The standings of all peers that have answered one round of questions.</summary>
internal sealed class PeerSurvey(IReadOnlyList<(string Url, PeerStanding Standing)> answers)
{
    /// <summary>The limit for the URLs in one round. They come from peers' answers.</summary>
    private const int UrlsMax = 64;

    public IReadOnlyList<(string Url, PeerStanding Standing)> Answers => answers;

    public IEnumerable<PeerStanding> Standings => answers.Select(static answer => answer.Standing);

    /// <summary>Every member in any answer. An ID comes once for each peer that lists it.</summary>
    public IEnumerable<ClusterMember> Listed => Standings.SelectMany(static standing => standing.Members);

    /// <summary>Asks at these URLs at the same time, and then at further ones that the answers list.</summary>
    /// <param name="options">The member that asks.</param>
    /// <param name="questions">Asks at each URL.</param>
    /// <param name="question">Where to ask, and what to tell.</param>
    /// <param name="cancellation">Ends the round.</param>
    public static async Task<PeerSurvey> TakeAsync(MemberOptions options, PeerQuestions questions, SurveyQuestion question, CancellationToken cancellation)
    {
        HealingPeer? asker = question.State is HealingState.Healthy or HealingState.ConfirmingId ? null : new HealingPeer(options.Name, question.State);
        List<string> asked = [.. OwnUrls(options)];
        List<(string Url, PeerStanding Standing)> answers = [];
        await AskAsync(question.Urls);
        if (question.FollowsLists)
            await AskAsync([.. answers.SelectMany(static answer => answer.Standing.Members).SelectMany(static member => member.PeerUrls)]);
        return new PeerSurvey(answers);

        async Task AskAsync(IEnumerable<string> urls)
        {
            string[] fresh = [.. urls.Except(asked).Take(UrlsMax)];
            asked.AddRange(fresh);
            (PeerStanding? Standing, Exception? _)[] results = await Task.WhenAll(fresh.Select(url =>
                questions.FirstAsync([url], question.Timeout, (client, address, token) => client.GetStandingAsync(address, asker, token), null, cancellation)));
            for (int i = 0; i < fresh.Length; i++)
            {
                if (results[i].Standing is { } standing && (question.ClusterId == 0 || standing.ClusterId == question.ClusterId))
                    answers.Add((fresh[i], standing));
            }
        }
    }

    /// <summary>True if a listed member has one of this member's peer URLs.</summary>
    public static bool IsAtOwnUrls(ClusterMember listed, MemberOptions options) => listed.PeerUrls.Intersect(OwnUrls(options)).Any();

    /// <summary>This member's peer URLs, in both spellings that its options may have.</summary>
    public static IEnumerable<string> OwnUrls(MemberOptions options) =>
        options.AdvertisePeerUrls.Union(options.InitialCluster.Where(member => member.Name == options.Name).SelectMany(static member => member.PeerUrls));

    /// <summary>The peer URLs of the others in the initial cluster.</summary>
    public static IEnumerable<string> ConfiguredUrls(MemberOptions options) =>
        options.InitialCluster.Where(member => member.Name != options.Name).SelectMany(static member => member.PeerUrls);

    /// <summary>The members, for a message.</summary>
    public static string Names(IEnumerable<ClusterMember> members) =>
        string.Join(", ", members.Select(static member => member.Name.Length > 0 ? member.Name : $"{member.HexId} (added, but not started)"));

    public PeerSurvey WithoutForksOf(History own) => new([.. answers.Where(answer => !own.IsForkOf(answer.Standing.Markers))]);

    /// <summary>True if one of these peers serves a linearizable read. etcd and every Tenet make one before they say whether a downgrade is enabled.</summary>
    public async Task<bool> HasQuorumAsync(PeerQuestions questions, TimeSpan timeout, CancellationToken cancellation)
    {
        (string? Url, Exception? _)[] reads = await Task.WhenAll(
            answers.Where(static answer => answer.Standing.Remembers).Select(answer => questions.FirstAsync([answer.Url], timeout, ReadAsync, null, cancellation)));
        return reads.Any(static read => read.Url is not null);

        static async Task<string> ReadAsync(IPeerClient client, string url, CancellationToken token)
        {
            await client.IsDowngradeEnabledAsync(url, token);
            return url;
        }
    }

    /// <summary>The answer at one of a member's URLs; null if there was none.</summary>
    public PeerStanding? Of(ClusterMember member) => answers.Where(answer => member.PeerUrls.Contains(answer.Url)).Select(static answer => answer.Standing).FirstOrDefault();
}

/// <summary>One round of a <see cref="PeerSurvey"/>.</summary>
/// <param name="Urls">Where to ask first.</param>
/// <param name="ClusterId">Answers of other clusters are dropped; 0 keeps all.</param>
/// <param name="State">What the member that asks is doing.</param>
/// <param name="Timeout">How long each answer may take.</param>
internal sealed record SurveyQuestion(IEnumerable<string> Urls, ulong ClusterId, HealingState State, TimeSpan Timeout)
{
    /// <summary>False to ask only at <see cref="Urls"/>.</summary>
    public bool FollowsLists { get; init; } = true;
}
