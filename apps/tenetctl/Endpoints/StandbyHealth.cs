using Tenet.Client;
using Tenet.Client.Calls;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Overview;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Findings;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Ctl.Endpoints;

/// <summary>A standby serves no client, so <c>endpoint health</c> judges it by its lag, as <c>status</c> does.</summary>
internal static class StandbyHealth
{
    private const string UnknownLag = "this standby cannot tell its lag yet";

    /// <param name="session">The session for the cluster. A user with a password logs in there, because a learner refuses that too.</param>
    /// <param name="refused">The health of a learner by its refusal of a read, which stays unless it says that it is a standby.</param>
    public static async Task<EndpointHealth> JudgeAsync(Session session, EndpointHealth refused)
    {
        await using TenetClient client = session.AnotherClient();
        MemberReport report;
        try
        {
            report = await client.Invoker.AtListed(refused.Endpoint).UnaryAsync(ClientMethod.Of(Routes.Report), new ReportRequest(), session.Bounded, session.Cancellation);
        }
        catch (CallException)
        {
            return refused;
        }

        if (!report.IsStandby)
            return refused;
        if (report.StandbyLagNanos < 0)
            return refused with { Standby = UnknownLag, Error = UnknownLag };
        string lag = $"this standby is {Phrases.Duration(StatusFacts.Nanoseconds(report.StandbyLagNanos))} behind";
        bool lags = report.Findings.Any(static finding => finding.Code == "standby-lags");
        return refused with { Standby = lag, Error = lags ? lag : "" };
    }
}
