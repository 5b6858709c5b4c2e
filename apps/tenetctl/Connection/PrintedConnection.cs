using System.Text.RegularExpressions;
using Tenet.CommandLine;
using Tenet.Ctl.Changes;
using Tenet.Protocol.Findings;

namespace Tenet.Ctl.Connection;

/// <summary>Makes a printed command reach the same cluster as the same user, also after <c>context use</c>. It has no password or token.</summary>
internal static partial class PrintedConnection
{
    /// <summary>The context, and the flags that the user has typed, quoted for a shell.</summary>
    /// <param name="globals">The flags of this command.</param>
    /// <param name="member">The one member that the command must go to, whose URL the caller prints; null for the user's endpoints.</param>
    public static IEnumerable<string> Flags(GlobalFlags globals, string? member = null)
    {
        Flag[] places = member is null ? [globals.Endpoints, globals.DiscoverySrv, globals.DiscoverySrvName] : [];
        Flag[] flags =
        [
            .. places, globals.InsecureDiscovery, globals.InsecureTransport, globals.InsecureSkipTlsVerify, globals.CaCert, globals.Cert, globals.Key, globals.User, globals.MaxRequestBytes,
        ];

        // A context gives its files only to its own endpoints, so for another member they are spelled out.
        bool leavesContext = LeavesContext(globals, member);
        string? context = ContextOf(globals, member);
        IEnumerable<string> spelled = flags.Where(IsSpelled).Select(flag => Word(flag, ValueOf(flag, globals)));
        return context is null ? spelled : spelled.Prepend(Word(globals.Context, context));

        // A flag beside its variable is an error, unless --context sets that variable aside.
        bool IsSpelled(Flag flag) => flag switch
        {
            _ when globals.IsFilled(flag) => leavesContext,
            _ when globals.IsFromVariable(flag) => context is not null && globals.OfContext.Contains(flag),
            _ => flag.IsGiven,
        };
    }

    /// <summary>The context that a printed command names; null for none.</summary>
    public static string? ContextOf(GlobalFlags globals, string? member)
    {
        // Variables that --context has set aside must not count in the printed command either.
        bool hasIgnoredVariables = globals.Context.IsGiven && globals.OfContext.Prepend(globals.Context).Any(flag => globals.VariableOf(flag) is not null);
        if (LeavesContext(globals, member))
            return hasIgnoredVariables ? ContextStore.Local : null;

        // Without a context, the name matters only to a user who has others, and whose flags name no cluster.
        bool namesCluster = globals.DiscoverySrv.IsGiven || (globals.Endpoints.IsGiven && !globals.IsFilled(globals.Endpoints));
        return globals.UsedContext ?? (hasIgnoredVariables || (!namesCluster && globals.Contexts.Names.Count > 0) ? ContextStore.Local : null);
    }

    /// <summary>
    /// Adds the connection to the commands that a sentence quotes, such as 'tenetctl alarm disarm', if the user has contexts. The bare command might then
    /// reach another cluster.
    /// </summary>
    public static string InAdvice(GlobalFlags globals, string text) => !globals.HasChosenContext || (globals.UsedContext is null && globals.Contexts.Names.Count == 0)
        ? text
        : QuotedCommand().Replace(text, found => found.Value.Contains("--endpoints", StringComparison.Ordinal) ? found.Value : Line(globals, found.Groups[1].Value));

    /// <summary>Does that for the errors of a command and its sub-commands.</summary>
    public static void AdviseInErrors(Command command, GlobalFlags globals)
    {
        foreach (Command below in command.Commands)
            AdviseInErrors(below, globals);
        if (command.Run is not { } run)
            return;
        command.Run = async invocation =>
        {
            try
            {
                return await run(invocation);
            }
            catch (CommandException failure) when (InAdvice(globals, failure.Message) is var text && text != failure.Message)
            {
                throw new CommandException(failure.ExitCode, text, failure);
            }
        };
    }

    private static string Line(GlobalFlags globals, string arguments) => string.Join(' ', [CommandTree.Name, .. Flags(globals), arguments]);

    private static bool LeavesContext(GlobalFlags globals, string? member) => member is not null && globals.UsedContext is { } used && !globals.Contexts.Read(used).Has(member);

    private static string Word(Flag flag, string value) => $"--{flag.Name}={UndoCommand.Quoted(RawText.Encode(value))}";

    private static string ValueOf(Flag flag, GlobalFlags globals) => flag switch
    {
        Flag<IReadOnlyList<string>> list => string.Join(',', list.Value.Select(Phrases.WithoutUrlSecrets)),
        _ when flag == globals.User => flag.ValueText.Split(':')[0],
        _ => flag.ValueText,
    };

    /// <summary><c>user issue</c> is advised to somebody whose own certificate has expired.</summary>
    [GeneratedRegex("(?<=['`])tenetctl (?!context |user issue |-)([^'`]+)")]
    private static partial Regex QuotedCommand();
}
