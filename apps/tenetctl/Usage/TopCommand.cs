using Tenet.CommandLine;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Endpoints;
using Tenet.Ctl.Output;
using Tenet.Ctl.Processes;

namespace Tenet.Ctl.Usage;

/// <summary><c>top</c></summary>
internal static class TopCommand
{
    private static readonly TimeSpan IntervalOnce = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan IntervalLive = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan IntervalMin = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan IntervalMax = TimeSpan.FromHours(24);

    public static Command Create(GlobalFlags globals)
    {
        Command command = new("top [options]", "Shows who uses the members with given endpoints, and how much")
        {
            ArgumentsWanted = "top command takes no arguments",
            Group = CommandGroups.Health,
            Description = """
                Shows the callers, methods and key prefixes that use each member most, and its latest slow or failed calls.

                On a terminal it refreshes until q or Ctrl+C. With `-w json` or into a pipe it prints once, and cuts no names. JSON has all rows.
                CPU is in percent of one core. SHED counts calls that the member ended to protect itself. MEMORY, WATCH (watchers), LAG (revisions
                that the slowest watcher is behind) and CONNS (connections) are current values. Unprintable bytes are escaped, as in \x1b.

                If authentication is enabled, it needs the root role. Members of etcd cannot tell who uses them.
                """,
            Example = "tenetctl top --cluster\ntenetctl top --sort calls --totals",
        };
        ClusterEndpoints endpoints = new(command.Flags);
        Flag<TimeSpan> interval = command.Flags.Duration("interval", TimeSpan.Zero, "time between samples (default 2s on a terminal, otherwise 1s)");
        Flag<long> limit = command.Flags.Integer("limit", 10, "maximum number of rows in each table; 0 for all");
        Flag<string> sort = command.Flags.Text("sort", "cpu", $"order of the rows ({string.Join(", ", RowOrder.Names)})");
        sort.Words = RowOrder.Names;
        Flag<bool> totals = command.Flags.Switch("totals", false, "show totals since the member's start instead of rates");
        command.Run = async invocation =>
        {
            if (!RowOrder.Names.Contains(sort.Value))
                throw new CommandException(ExitCode.BadArguments, $"--sort must be one of {string.Join(", ", RowOrder.Names)}");
            if (limit.Value < 0)
                throw new CommandException(ExitCode.BadArguments, "--limit must not be negative");
            if (interval.IsGiven && (interval.Value < IntervalMin || interval.Value > IntervalMax))
                throw new CommandException(ExitCode.BadArguments, "--interval must be between 100ms and 24h");
            TopOptions options = new(sort.Value, limit.Value is 0 or > int.MaxValue ? int.MaxValue : (int)limit.Value, totals.Value);

            await using Session session = await Session.OpenAsync(globals, invocation);
            OutputFormat format = session.Display.Format;
            if (format is OutputFormat.Fields or OutputFormat.Protobuf)
                throw OutputFormats.Unsupported(format);
            IReadOnlyList<string> asked = await endpoints.ListAsync(session);
            if (format != OutputFormat.Json && invocation.Console.OutputIsTerminal)
                return await FollowAsync(session, asked, invocation, options, interval.IsGiven ? interval.Value : IntervalLive);
            Invocation calls = globals.Debug.Value ? invocation : UsageErrors.WithoutWarnings(invocation, invocation.Cancellation);
            return await PrintAsync(session, asked, calls, options, interval.IsGiven ? interval.Value : IntervalOnce);
        };
        return command;
    }

    private static async Task<int> PrintAsync(Session session, IReadOnlyList<string> asked, Invocation calls, TopOptions options, TimeSpan interval)
    {
        bool isJson = session.Display.Format == OutputFormat.Json;
        EndpointUsage[] results = await SampleAsync(session, asked, calls, samplers =>
            Task.WhenAll(samplers.Select(sampler => options.ShowsTotals && !isJson ? sampler.SampleAsync() : sampler.SampleTwiceAsync(interval))));
        if (isJson)
        {
            TopJson.Write(session.Console.Out, results, options);
        }
        else
        {
            foreach (string line in TopPage.Whole([.. results.Where(static result => result.Usage is not null)], options))
                session.Console.Out.Line(line);
        }

        return ReportFailures(session.Console, results);
    }

    private static async Task<int> FollowAsync(Session session, IReadOnlyList<string> asked, Invocation invocation, TopOptions options, TimeSpan interval)
    {
        using Interruption interruption = new(invocation.Cancellation);
        using CancellationTokenSource stop = CancellationTokenSource.CreateLinkedTokenSource(interruption.Token);
        EndpointUsage[] results = await SampleAsync(
            session, asked, UsageErrors.WithoutWarnings(invocation, stop.Token), samplers => LiveTop.RunAsync(session.Console, samplers, options, interval, stop));
        return ReportFailures(session.Console, results);
    }

    /// <summary>Opens a session for each endpoint, lets <paramref name="sample"/> use them, and returns the last results.</summary>
    private static async Task<EndpointUsage[]> SampleAsync(Session session, IReadOnlyList<string> asked, Invocation calls, Func<UsageSampler[], Task> sample)
    {
        List<Session> sessions = [];
        try
        {
            foreach (string endpoint in asked)
                sessions.Add(session.At(endpoint, calls));
            UsageSampler[] samplers = [.. sessions.Select(static one => new UsageSampler(one))];
            await sample(samplers);
            return [.. samplers.Select(static sampler => sampler.Current)];
        }
        finally
        {
            foreach (Session one in sessions)
                await one.DisposeAsync();
        }
    }

    private static int ReportFailures(CommandConsole console, EndpointUsage[] results)
    {
        int exitCode = ExitCode.Success;
        foreach (EndpointUsage result in results)
        {
            if (result.Failure is not { } failure)
                continue;
            console.Error.Line($"Failed to get the usage of endpoint {PrintedText.Name(result.Endpoint)} ({UsageErrors.Text(failure)})");
            exitCode = ExitCode.Error;
        }

        return exitCode;
    }
}
