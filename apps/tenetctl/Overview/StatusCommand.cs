using Tenet.Client.Calls;
using Tenet.Client.Health;
using Tenet.Client.Surveys;
using Tenet.CommandLine;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Output;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Ctl.Overview;

/// <summary><c>status</c></summary>
internal static class StatusCommand
{
    public static Command Create(GlobalFlags globals)
    {
        Command command = new("status [options]", "Says whether the cluster is well, and if not, what to do")
        {
            Group = CommandGroups.Health,
            YieldsAbbreviations = true,
            Description = """
                Says whether the cluster is well, and if not, what to do. It shows members, space, backup and certificates, and each problem with
                its remedy. One endpoint is enough: the other members are asked at their client URLs. It needs no quorum, and changes nothing.

                The exit code is 0 if the cluster is well, 1 if it is impaired, and 2 if that cannot be told.

                Each member gets 3 seconds, unless --command-timeout is given. If authentication is enabled, only root sees all details.
                """,
            Example = """
                  tenetctl status
                  tenetctl status -w json
                  tenetctl status --bundle report.json
                """,
        };
        Flag<string> bundle = command.Flags.Text("bundle", "", "also write versions, settings, metrics and recent events to this file, without secrets or values");
        command.Run = invocation => RunAsync(globals, invocation, bundle.IsGiven ? bundle.Value : null);
        return command;
    }

    private static async Task<int> RunAsync(GlobalFlags globals, Invocation invocation, string? bundle)
    {
        await using Session session = await Session.OpenAsync(globals, invocation, isForOneMember: true);
        session.Display.RequireOwnFormat();
        TimeSpan limit = TimeSpan.FromSeconds(globals.CommandTimeout.IsGiven ? Math.Clamp(globals.CommandTimeout.Value.TotalSeconds, 0.001, 3_600) : 3);
        SurveyLink link = new(session.Calls, limit, session.Cancellation);
        MemberQuestions questions = new(link);
        MemberSearch search = new(link, questions, globals.KnownEndpoints);
        HealthSurvey survey = await SurveyAsync(session, search);
        HealthVerdict verdict = ClusterVerdict.Of(survey);
        foreach (Finding finding in verdict.Findings)
            finding.Remedy = session.InAdvice(finding.Remedy);
        Show(session, survey, verdict, globals.UsedContext);
        if (survey.IsUnlisted)
            await session.CheckConnectionAsync(session.Cancellation);
        if (bundle is not null)
            await StatusBundle.WriteAsync(bundle, survey, verdict, member => questions.DetailsAsync(search.EndpointOf(member), member), session.Console.Error);
        return verdict.State switch
        {
            ClusterVerdict.Well => ExitCode.Success,
            ClusterVerdict.Impaired => ExitCode.Error,
            _ => ExitCode.BadConnection,
        };
    }

    private static async Task<HealthSurvey> SurveyAsync(Session session, MemberSearch search)
    {
        try
        {
            return await search.SurveyAsync();
        }
        catch (CallException refusal)
        {
            throw session.ToCommandException(refusal);
        }
    }

    private static void Show(Session session, HealthSurvey survey, HealthVerdict verdict, string? context)
    {
        OutputWriter output = session.Console.Out;
        bool hasColour = session.Console.OutputIsTerminal && Environment.GetEnvironmentVariable("NO_COLOR") is null or "" && Environment.GetEnvironmentVariable("TERM") != "dumb";
        if (session.Display.Format == OutputFormat.Json)
            StatusJson.Write(output.Stream, survey, verdict, details: null, context);
        else
            output.Line(string.Join('\n', new StatusScreen(survey, verdict, hasColour) { Context = context }.Lines()));
        output.Flush();
    }
}
