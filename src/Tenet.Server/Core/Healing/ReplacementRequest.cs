using Tenet.Foundation;
using Tenet.Foundation.Logging;
using Tenet.Protocol.Errors;
using Tenet.Server.Peers;

namespace Tenet.Server.Healing;

/// <summary>Asks the other members for a new ID in place of one that has forgotten something (docs/adr/0014). It changes no file.</summary>
internal static class ReplacementRequest
{
    /// <summary>True if no peer could send its database on request, but one can replace this member.</summary>
    public static bool IsTheOnlyWay(PeerSurvey survey) =>
        survey.Standings.Any(static peer => peer.Kind == PeerKind.OlderTenet) && survey.Standings.All(static peer => peer.Kind != PeerKind.Tenet || peer.Process != 0);

    /// <summary>The commands that replace a member by hand.</summary>
    public static string ByHand(MemberOptions options, ulong id) =>
        $"Run 'etcdctl member remove {(id != 0 ? new MemberId(id).ToString() : "<id>")}' and 'etcdctl member add {options.Name} --peer-urls={string.Join(',', options.AdvertisePeerUrls)}', "
        + (id != 0 ? "then start this member again" : $"then delete {options.DataDirectory} and start it with --initial-cluster-state existing");

    /// <returns>The beginning under the new ID, or the halt that a refusal calls for.</returns>
    public static async Task<StartStep> AskAsync(MemberEnvironment environment, StartFacts facts, StartStep.Replace replace, ulong process)
    {
        // The ID of an empty member is not sent: it came from the peers' member lists, which may be outdated.
        bool isEmpty = facts.Log == LogState.Lost;
        LostMember lost = new(isEmpty ? 0 : facts.Own.MemberId, facts.Own.ClusterId, replace.Place?.PeerUrls ?? facts.Options.AdvertisePeerUrls, WasAsked: false)
        {
            IsEmpty = isEmpty,
            Process = process,
        };

        // An older version replaces without a record and without comparing databases, so it is asked only if there is no other.
        (string Url, PeerStanding Standing)[] sponsors = [.. replace.Peers.Answers.Where(static answer => answer.Standing.Remembers)];
        PeerKind best = sponsors.Select(static answer => answer.Standing.Kind).DefaultIfEmpty().Max();
        string? refusal = sponsors.Length == 0 ? "none of them is ready" : null;
        foreach ((string url, PeerStanding peer) in sponsors.Where(answer => answer.Standing.Kind == best))
        {
            try
            {
                TimeSpan timeout = 3 * facts.Options.RequestTimeout + (peer.DatabaseBytes >> 30) * Witnesses.HashTimeout;
                PeerReplacement place = await environment.Questions.AskAsync(
                    url, timeout, (client, address, token) => client.ReplaceAsync(address, lost, token), environment.StartCancellation);
                return new StartStep.Begin(ClusterStart.Joining(place.MemberId, place.ClusterId, place.Members) with { IsConfirmed = true, History = peer.History });
            }
            catch (RefusalException taken) when (taken.Error.Code == StatusCode.AlreadyExists)
            {
                return new StartStep.Halt(HealingState.NeedsOperator, $"{taken.Message}. Stop this process, or give it a name and peer URLs of its own", IsFinal: true);
            }
            catch (Exception failure) when (failure is PeerRequestException or RefusalException or NotSupportedException)
            {
                environment.Log.Warn("a member did not replace this one", new LogField("address", url), new LogField("error", failure.Message));
                if ((failure as RefusalException)?.Error != EtcdErrors.MemberNotFound)
                    refusal ??= failure.Message;
            }
        }

        return refusal is null
            ? StartStep.Halt.Removed
            : new StartStep.Halt(HealingState.WaitingForReplacement, $"this member waits until the others replace it: {refusal}");
    }
}
