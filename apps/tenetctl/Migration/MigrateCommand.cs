using Tenet.Client;
using Tenet.Client.Calls;
using Tenet.CommandLine;
using Tenet.Ctl.Connection;

namespace Tenet.Ctl.Migration;

/// <summary><c>migrate</c></summary>
internal static class MigrateCommand
{
    /// <summary>A member reads its whole database for a hash.</summary>
    private static readonly CallOptions Hashing = new() { Timeout = TimeSpan.FromMinutes(2) };

    public static Command Create(GlobalFlags globals)
    {
        Command command = new("migrate [file...]", "Says whether a cluster of etcd can move to Tenet, and which member is next")
        {
            Group = CommandGroups.Cluster,
            Description = """
                Says whether a running cluster can move from etcd to Tenet, what stands in the way, which member is next, and the way back.
                It compares the members' data, and changes nothing. Run it before and after each step. With authentication, it needs the root role.

                A file is a systemd unit, an environment file, a Kubernetes manifest or etcd's configuration file. The program tenet checks
                its settings, without starting a member.

                The exit code is 0 if the next member may go or all have moved, 7 if something stands in the way, and 8 if it cannot tell.
                """,
            Example = "tenetctl migrate /lib/systemd/system/etcd.service",
        };
        Flag<bool> back = command.Flags.Switch("back", false, "plan the way from Tenet to etcd");
        Flag<bool> downtime = command.Flags.Switch("allow-downtime", false, "accept that a cluster of one or two voting members pauses while one restarts");
        Flag<IReadOnlyList<string>> http = command.Flags.List("http-endpoints", [], "URLs of members that serve HTTP apart from gRPC (--listen-client-http-urls)");
        Flag<string> tenet = command.Flags.Text("tenet", "", "path of the program that checks the files (default: tenet beside tenetctl, or in PATH)");
        command.Run = async invocation =>
        {
            if (back.Value && invocation.Arguments.Count > 0)
                throw new CommandException(ExitCode.BadArguments, "migrate --back takes no files: only etcd knows which settings it accepts");
            await using Session session = await Session.OpenAsync(globals, invocation);
            session.Display.RequireOwnFormat();
            session.WritesWarnings = globals.Debug.Value;
            Finding[] settings = SettingsCheck.Run(tenet.Value, invocation.Arguments);
            Assessment assessment = await AssessAsync(globals, session, http.Value, settings, new Course(back.Value, downtime.Value));
            session.Display.Show(MigrationReport.Of(assessment, line => session.InAdvice(WithOneMember(line, assessment, globals))));
            return assessment.Verdict.ExitCode;
        };
        return command;
    }

    /// <summary>A snapshot is refused with several endpoints, and a migration is given all of them.</summary>
    private static string WithOneMember(string line, Assessment assessment, GlobalFlags globals) =>
        assessment.Members.FirstOrDefault(static member => !member.Member.IsLearner && member.Url.Length > 0) is { } source
            ? line.Replace($"tenetctl {Assessment.Backup}", new AdvisedCommands(globals, source.Url).Of(Assessment.Backup), StringComparison.Ordinal)
            : line;

    private static async Task<Assessment> AssessAsync(GlobalFlags globals, Session session, IReadOnlyList<string> httpEndpoints, Finding[] settings, Course course)
    {
        MemberReads reads = new(session.Calls, session.Bounded, globals.CommandTimeout.IsGiven ? session.Bounded : Hashing, session.Cancellation);
        TimeSpan timeout = TimeSpan.FromSeconds(Math.Clamp(globals.CommandTimeout.Value.TotalSeconds, 1, 3600));
        try
        {
            MemberFacts[] members = await new ClusterProbe(session, reads, TlsFiles.Of(globals), timeout).RunAsync(httpEndpoints);
            return new(members, await new DataComparison(reads, members, session.Cancellation).RunAsync(), settings, course);
        }
        catch (CallException failure)
        {
            Finding silence = new(Finding.Unknown, "no_cluster", failure is AccessDeniedException
                ? $"no member list from {string.Join(", ", session.Endpoints)} ({failure.Message}). Check --user"
                : $"no member list: {session.TextOf(failure)}");
            return new([], DataVerdict.Unknown("the members are not known"), [silence, .. settings], course);
        }
    }
}
