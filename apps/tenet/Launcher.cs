using System.Collections;
using Tenet.App.Checking;
using Tenet.App.CommandLine;
using Tenet.App.Kubernetes;
using Tenet.App.Logging;
using Tenet.App.Machines;
using Tenet.App.Proxies;
using Tenet.App.Setup;
using Tenet.Foundation.Logging;
using Tenet.Hosting;
using Tenet.Hosting.Settings;
using CommandConsole = Tenet.CommandLine.CommandConsole;
using UsageText = Tenet.CommandLine.UsageText;

namespace Tenet.App;

/// <summary>Starts a member or another command from the command line and returns the exit code (docs/spec/api.md, 6.1).</summary>
internal static class Launcher
{
    private const int Done = 0;
    private const int Failed = 1;
    private const int WrongUsage = 2;

    public static async Task<int> RunAsync(string[] arguments)
    {
        StopSignals.StopIgnoring();
        StandardStreams.SilenceClosed();
        if (arguments is ["kubernetes", ..])
            return await KubernetesCommands.RunAsync(arguments[1..]);
        if (arguments is [CheckCommand.Name, .. var files] && files is not ["-h" or "--help"])
            return CheckCommand.Run(files, Console.Out);
        // Only the gRPC proxy has --enable-pprof.
        if (arguments is ["gateway", ..])
            DiagnosticSocket.Remove();
        // etcd prints the error of a proxy twice.
        if (ProxyCommands.Has(arguments))
            return await CommandTree.Create(RunAsync, errorEnding: static problem => problem).RunAsync(arguments, CommandConsole.OfProcess());
        if (SetupCommands.Has(arguments) || arguments is ["help" or "version" or CheckCommand.Name, ..])
            return await CommandTree.Create(RunForSetupAsync).RunAsync(arguments, CommandConsole.OfProcess());
        return await RunMemberAsync(arguments, static (options, _) => options);
    }

    /// <summary>Runs a member with these flags.</summary>
    /// <param name="arguments">The flags.</param>
    /// <param name="complete">Adds what no flag says.</param>
    /// <param name="greets">False if the caller tells a person where the member is.</param>
    public static async Task<int> RunMemberAsync(string[] arguments, Func<TenetOptions, ILog, TenetOptions> complete, bool greets = true)
    {
        FlagValues flags = new();
        ParsedArguments parsed = FlagParser.Parse(arguments, flags);
        if (parsed.Problem is not null)
        {
            Console.Error.WriteLine(parsed.Problem);
            Console.Error.WriteLine(UsageText.Usage(CommandTree.Create(RunAsync).Root));
            return WrongUsage;
        }

        if (flags.IsGiven("help") && flags.Switch("help"))
        {
            Console.Error.WriteLine(UsageText.Described(CommandTree.Create(RunAsync).Root));
            Console.Out.WriteLine(HelpText.Flags());
            return Done;
        }

        if (parsed.Rest.Count == 0 && flags.Switch("version"))
        {
            Console.Out.WriteLine(HelpText.Version());
            return Done;
        }

        if (Configure(flags, parsed.Rest, arguments, out TracingSettings? tracing, out ProcessLog log, out IDisposable? machineLock) is not { } options)
        {
            machineLock?.Dispose();
            log.Dispose();
            return Failed;
        }

        if (!options.EnablePprof)
            DiagnosticSocket.Remove();
        FatalExit.FlushLog = log.Flush;
        using (machineLock)
        using (log)
        using (options.AuditLog)
        {
            Action<string> greet = greets ? log.ShowAtTerminal : static _ => { };
            Task<int> Run(CancellationToken stop) => MemberProcess.RunAsync(complete(options, log), tracing, log, greet, stop);
            return WindowsService.IsAsked ? await WindowsService.RunAsync(Run) : await Run(CancellationToken.None);
        }
    }

    /// <summary>Gets the options that a member with these flags would have.</summary>
    /// <exception cref="FlagsRefusedException">It would not start.</exception>
    public static TenetOptions OptionsOf(string[] arguments, ILog log)
    {
        FlagValues flags = new();
        ParsedArguments parsed = FlagParser.Parse(arguments, flags);
        flags = parsed.Problem is null ? Complete(flags, parsed.Rest, arguments, Variables(), log) : throw new FlagsRefusedException(parsed.Problem);
        return WithMachine(Configuration.Options(flags), flags, log);
    }

    private static Task<int> RunForSetupAsync(string[] arguments) => RunMemberAsync(arguments, static (options, _) => options, greets: false);

    /// <summary>
    /// Reads the configuration file or the environment variables, opens the log and checks the flags. Returns null after errors were
    /// reported.
    /// </summary>
    private static TenetOptions? Configure(
        FlagValues flags, IReadOnlyList<string> rest, string[] arguments, out TracingSettings? tracing, out ProcessLog log, out IDisposable? machineLock)
    {
        (tracing, machineLock) = (null, null);
        string[] shown = ["tenet", .. ShownSettings.Of(flags).Select(static setting => "--" + setting)];
        Dictionary<string, string> variables = Variables();
        // Until the log is configured, lines go to etcd's default output.
        bool formatIsGiven = flags.IsGiven("log-format") || variables.ContainsKey("ETCD_LOG_FORMAT");
        log = (LogSettings.Default with { FormatIsGiven = formatIsGiven }).Open(TimeProvider.System);
        string? problem = null;
        TenetOptions? options = null;
        try
        {
            string file = ConfigurationFile.PathOf(flags, variables);
            flags = Complete(flags, rest, arguments, variables, log);
            if (flags.Text("pki-dir") is { Length: > 0 } pki)
                machineLock = MachineLock.Take(pki, Configuration.Options(flags).Member);
            log.Flush();
            log = Configuration.Log(flags).Open(TimeProvider.System);
            if (file.Length > 0)
                log.Info("loaded server configuration, other configuration command line flags and environment variables will be ignored if provided", new LogField("path", file));
            StartWarnings.Write(flags, log);
            options = Configuration.Options(flags);
            tracing = Configuration.Tracing(flags);
            if (AuditFlags.Open(flags) is { } audit)
                options = options with { AuditLog = new(audit, options.Name, log) };
            options = WithMachine(options, flags, log);
        }
        catch (Exception refused) when (refused is FlagsRefusedException or IOException)
        {
            options?.AuditLog?.Dispose();
            if (refused is FlagsRefusedException { GoesToStandardError: true })
            {
                log.Flush();
                Console.Error.WriteLine(refused.Message);
                return null;
            }

            problem = refused.Message;
        }

        // A conflict between a flag and its variable has been logged already, and nothing else is logged.
        if (problem == "")
            return null;
        log.Info("Running: ", new LogField("args", shown));
        if (problem is not null)
            log.Warn("failed to verify flags", new LogField("error", problem));
        else if (flags.Text("data-dir").Length == 0)
            log.Warn("'data-dir' was empty; using default", new LogField("data-dir", options!.Member.DataDirectory));
        return problem is null ? options : null;
    }

    /// <summary>Only a switch's value and a word in the place of a command are quoted. Another argument may be a token, or the rest of a password.</summary>
    private static string NoFlag(string word, int place) => word is "true" or "false" || (place == 1 && word.All(static letter => letter is (>= 'a' and <= 'z') or '-'))
        ? $"\"{word}\" is not a valid flag{ClientHint(word)}"
        : $"argument {place} is not a valid flag";

    /// <summary>People who have just run <c>tenet init</c> try these next.</summary>
    private static string ClientHint(string word) =>
        word is "status" or "get" or "put" or "member" or "user" or "backup" or "history" ? $". The client has this command: run 'tenetctl {word}'" : "";

    private static FlagValues Complete(FlagValues flags, IReadOnlyList<string> rest, string[] arguments, Dictionary<string, string> variables, ILog log)
    {
        if (rest.Count > 0)
            throw new FlagsRefusedException(NoFlag(rest[0], arguments.Length - rest.Count + 1));
        if (ConfigurationFile.PathOf(flags, variables) is { Length: > 0 } file)
            ConfigurationFile.Read(file, flags = new FlagValues { AreFromFile = true });
        else if (EnvironmentVariables.Apply(variables, flags, log) is { } malformed)
            throw new FlagsRefusedException(malformed);
        return flags;
    }

    private static TenetOptions WithMachine(TenetOptions options, FlagValues flags, ILog log) => flags.Text("pki-dir").Length > 0 ? new Machine(flags, options, log).Options : options;

    private static Dictionary<string, string> Variables() => Environment.GetEnvironmentVariables()
        .Cast<DictionaryEntry>()
        .ToDictionary(entry => (string)entry.Key, entry => (string?)entry.Value ?? "", StringComparer.Ordinal);
}
