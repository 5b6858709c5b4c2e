using Tenet.Client.Surveys;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Findings;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Client.Health;

/// <summary>Finds every member: at the given endpoints, and at the client URLs in the newest member list. All are asked at the same time.</summary>
/// <param name="link">The first of its endpoints that answers decides which cluster is meant.</param>
/// <param name="questions">Asks one endpoint.</param>
/// <param name="hints">Further places to start from, which may be out of date.</param>
internal sealed class MemberSearch(SurveyLink link, MemberQuestions questions, IReadOnlyList<string> hints)
{
    private readonly string[] _given = [.. link.Endpoints.Select(Spelled).Distinct()];
    private readonly MemberSurvey<Sighting> _sightings = new(questions.AskAsync);
    private readonly Dictionary<SurveyedMember, string> _endpoints = new(ReferenceEqualityComparer.Instance);

    private IReadOnlyList<Sighting> Seen => _sightings.Answers;

    private IEnumerable<Sighting> OfCluster => Seen.Where(static one => one.Header is not null).GroupBy(static one => one.Header!.ClusterId).Take(1).SelectMany(static same => same);

    private IReadOnlyList<Member>? Members => OfCluster.Where(static one => one.Members is [_, ..]).MaxBy(static one => one.Facts.Status?.RaftAppliedIndex ?? 0)?.Members;

    /// <exception cref="AccessDeniedException">The password is wrong.</exception>
    public async Task<HealthSurvey> SurveyAsync()
    {
        string[] first = [.. _given.Union(hints)];
        bool hasToken = questions.TakeKnownToken();
        if (!hasToken)
            await questions.LogInAsync(first).ConfigureAwait(false);
        HealthSurvey survey = await SearchAsync(first).ConfigureAwait(false);

        // The token of a client that has run for a while may have expired.
        if (hasToken && questions.IsTokenRefused && await questions.LogInAsync(first).ConfigureAwait(false))
            survey = await SearchAsync([.. _sightings.Urls]).ConfigureAwait(false);

        // A busy cluster moves on while connections are opened. Now they are open, so the answers are of one moment.
        if (survey.Members.Any(member => survey.LagOf(member) > CommonFindings.LagMax))
            survey = await SearchAsync(Seen.Where(static one => one.Header is not null).Select(static one => one.Url)).ConfigureAwait(false);
        if (survey.Writer() is { } writer)
            await CheckTakeoversAsync([.. survey.Members.Where(static member => member.Archive is not null)], writer).ConfigureAwait(false);
        return survey;
    }

    /// <returns>Null if the member has no address.</returns>
    public string? EndpointOf(SurveyedMember member) => _endpoints.GetValueOrDefault(member);

    private static string Spelled(string endpoint) => Phrases.WithoutUrlSecrets(endpoint);

    private static SurveyedMember Absent(string kind, string text) => new() { Gap = new SurveyGap { Kind = kind, Text = text } };

    private async Task<HealthSurvey> SearchAsync(IEnumerable<string> first)
    {
        _sightings.Ask(first);
        await _sightings.CollectAsync(Wanted).ConfigureAwait(false);
        return Survey();
    }

    /// <summary>An answer without a report may be a proxy's, so that member is asked at its own address too.</summary>
    private IEnumerable<string> Wanted() => link.IsConfined
        ? _given
        : _given.Concat(Members?.Where(member => Found(member)?.Facts.Report is null).SelectMany(static member => member.ClientURLs.Select(Spelled)) ?? hints);

    private Sighting? Found(Member member) => OfCluster.Where(one => one.Header!.MemberId == member.ID).MaxBy(static one => one.Facts.Report is not null);

    private HealthSurvey Survey()
    {
        if (Members is not { } members)
            return new HealthSurvey { IsUnlisted = true, Members = { Seen.Select(one => Entered(one, new Member { Name = one.Url })) } };
        IEnumerable<string> known = members.SelectMany(static member => member.ClientURLs.Select(Spelled))
            .Concat(OfCluster.Where(one => members.Any(member => member.ID == one.Header!.MemberId)).Select(static one => one.Url));
        return new HealthSurvey
        {
            Members = { members.OrderBy(static member => member.Name, StringComparer.Ordinal).Select(Surveyed) },
            Strays = { Seen.IntersectBy(_given.Except(known), static one => one.Url).Select(Stray) },
        };
    }

    private static SurveyedMember Stray(Sighting one) =>
        new(one.Header is null ? one.Facts : Absent(Gaps.Foreign, "another cluster or a removed member answers there")) { Listed = new Member { Name = one.Url } };

    private SurveyedMember Surveyed(Member member)
    {
        if (Found(member) is { } found)
            return Entered(found, member);
        return Seen.IntersectBy(member.ClientURLs.Select(Spelled), static one => one.Url).MinBy(static one => one.Facts.IsSilent()) switch
        {
            { Header: null } failed => Entered(failed, member),
            _ when link.IsConfined && member.Name.Length > 0 => new(Absent(Gaps.OutOfReach, SurveyLink.OutOfReach)) { Listed = member },
            null => new(Absent(Gaps.Silent, "it has no client URL")) { Listed = member },
            var other => new(Absent(Gaps.Unclear, $"another member answers at {other.Url}")) { Listed = member },
        };
    }

    private SurveyedMember Entered(Sighting sighting, Member listed)
    {
        SurveyedMember member = new(sighting.Facts) { Listed = listed };
        _endpoints[member] = sighting.Url;
        return member;
    }

    private Task CheckTakeoversAsync(SurveyedMember[] members, SurveyedMember writer)
    {
        BackupCheck check = new()
        {
            Objects = { writer.Archive.LastObjects },
            KeyIds = { members.Select(static member => member.Archive.KeyId).Where(static id => id.Length > 0).Distinct() },
        };
        return Task.WhenAll(members.Select(member => questions.CheckTakeoverAsync(_endpoints[member], member, check)));
    }
}
