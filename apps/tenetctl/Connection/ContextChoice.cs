using Tenet.Client.Connections;
using Tenet.CommandLine;
using Tenet.Protocol.Findings;

namespace Tenet.Ctl.Connection;

/// <summary>
/// Decides which cluster a command reaches, and as whom (docs/operations/contexts.md). What is typed comes first, then variables, then the current
/// context, then this machine's files.
/// </summary>
internal static class ContextChoice
{
    /// <summary>Unlike the variables of etcdctl's flags, it gives way to its flag. So a printed command that names a context works in every shell.</summary>
    public const string Variable = "ETCDCTL_CONTEXT";

    /// <summary>The typed endpoints of the <c>lock</c> or <c>watch</c> that has started this command. ETCDCTL_ENDPOINTS would be refused beside the command's own flag.</summary>
    private const string InheritedEndpoints = "TENET_PARENT_ENDPOINTS";

    /// <summary>Fills in the flags that are not given, and warns of each variable or context that this sets aside.</summary>
    /// <exception cref="CommandException">The context is needed and cannot be read, or typed flags name another cluster than <c>--context</c>.</exception>
    public static void Complete(GlobalFlags flags, OutputWriter warnings)
    {
        if (flags.Context is { IsGiven: true, Value: "" })
            throw new CommandException(ExitCode.BadArguments, "empty string is passed to --context option");
        string? named = Named(flags);
        if (named is null && flags.DiscoverySrv.Value.Length == 0 && !flags.Endpoints.IsGiven && flags.Variables[InheritedEndpoints] is string { Length: > 0 } inherited)
            flags.Endpoints.Set(inherited);
        (string Name, ConnectionFile File)? context = named is null ? CurrentOf(flags, warnings) : Read(flags, named);
        flags.HasChosenContext = true;
        bool isUsed = context is var (name, file) && TryUse(flags, name, file, warnings);

        // Whoever names a context must not get this machine's root in its place.
        if (!isUsed && named is null or ContextStore.Local)
            LocalMachine.Complete(flags, MachineLayout.Directory);
        if (flags.Context.IsGiven)
            WarnOfIgnoredVariables(flags, warnings);
    }

    /// <summary>The context of the flag or its variable; null if there is neither.</summary>
    public static string? Named(GlobalFlags flags) => flags.Context.IsGiven ? flags.Context.Value : flags.VariableOf(flags.Context);

    /// <summary>The variables that lead a user's command to the typed cluster. Those that would win over them have null.</summary>
    public static IEnumerable<(string Name, string? Value)> ForChild(GlobalFlags flags, IEnumerable<string> endpoints)
    {
        if (flags.Context.IsGiven)
            return [(Variable, flags.UsedContext ?? ContextStore.Local), .. flags.OfContext.Select(static flag => (GlobalFlags.VariableName(flag), (string?)null))];
        bool isTyped = Array.Exists<Flag>([flags.Endpoints, flags.DiscoverySrv], flag => flag.IsGiven && !flags.IsFilled(flag) && !flags.IsFromVariable(flag));
        return isTyped ? [(Variable, flags.UsedContext), (InheritedEndpoints, Csv(endpoints))] : [];
    }

    /// <summary>True if <c>TENET_DIR</c> names a machine. As a variable, it wins over the current context.</summary>
    public static bool NamesMachine() => Environment.GetEnvironmentVariable(MachineLayout.Variable) is { Length: > 0 } directory && LocalMachine.IsIn(directory);

    /// <summary>Gives each flag that is not given its value from the file. A certificate and its key come from the same place.</summary>
    public static void Fill(GlobalFlags flags, ConnectionFile file)
    {
        flags.Fill(flags.Endpoints, Csv(file.Endpoints));
        flags.Fill(flags.CaCert, file.CaCert);
        if (flags.Cert.IsGiven || flags.Key.IsGiven)
            return;
        flags.Fill(flags.Cert, file.Cert);
        flags.Fill(flags.Key, file.Key);
    }

    /// <summary>The flag reads its text as CSV.</summary>
    private static string Csv(IEnumerable<string> endpoints) => string.Join(',', endpoints.Select(static endpoint => $"\"{endpoint.Replace("\"", "\"\"", StringComparison.Ordinal)}\""));

    /// <summary>A context's certificate goes only to its own endpoints.</summary>
    private static bool TryUse(GlobalFlags flags, string name, ConnectionFile file, OutputWriter warnings)
    {
        if (OtherPlace(flags, file) is not var (source, other))
        {
            flags.UsedContext = ContextStore.IsPath(name) ? Path.GetFullPath(name) : name;
            WarnOfReplacedFiles(flags, name, file, warnings);
            Fill(flags, file);
            return true;
        }

        string place = Phrases.WithoutUrlSecrets(other);
        if (flags.Context.IsGiven)
        {
            throw new CommandException(
                ExitCode.BadArguments, $"{place} (--{source.Name}) is not one of the endpoints of the context {name}. Leave out one of the two flags, or add it to the context's file");
        }

        flags.UnusedContext = TerminalText.Safe($"context {name} is not used, because {place} is not one of its endpoints");

        // Typed endpoints are meant to replace the current context.
        if (flags.IsFromVariable(source))
            warnings.Line($"warning: the {flags.UnusedContext}. It comes from {GlobalFlags.VariableName(source)}");
        else if (Named(flags) is not null)
            warnings.Line($"warning: the {flags.UnusedContext}");
        return false;
    }

    private static void WarnOfReplacedFiles(GlobalFlags flags, string name, ConnectionFile file, OutputWriter warnings)
    {
        foreach ((Flag<string> flag, string own) in ((Flag<string>, string)[])[(flags.CaCert, file.CaCert), (flags.Cert, file.Cert)])
        {
            if (flags.IsFromVariable(flag) && own.Length > 0 && Path.GetFullPath(flag.Value) != own)
                warnings.Line(TerminalText.Safe($"warning: {GlobalFlags.VariableName(flag)} is set, and wins over the {flag.Name} of the context {name}"));
        }

        // A context has no password, so these count beside --context too. A member then ignores the name in the certificate.
        if (flags.Context.IsGiven && file.Cert.Length > 0 && Array.Find<Flag>([flags.AuthJwtToken, flags.User], flags.IsFromVariable) is { } login)
            warnings.Line(TerminalText.Safe($"warning: {GlobalFlags.VariableName(login)} is set, and wins over the user in the certificate of the context {name}"));
    }

    /// <summary>A variable that says the same as the context is not worth a warning.</summary>
    private static void WarnOfIgnoredVariables(GlobalFlags flags, OutputWriter warnings)
    {
        IEnumerable<Flag> differing = flags.OfContext.Prepend(flags.Context).Where(flag => flags.VariableOf(flag) is { } value && value != TextOf(flag));
        string[] machine = flags.UsedContext is not null && NamesMachine() ? [MachineLayout.Variable] : [];
        string[] ignored = [.. differing.Select(GlobalFlags.VariableName), .. machine];
        if (ignored.Length > 0)
            warnings.Line(TerminalText.Safe($"warning: --context {flags.Context.Value} is used, and not {string.Join(", ", ignored)}"));

        static string TextOf(Flag flag) => flag is Flag<IReadOnlyList<string>> list ? string.Join(',', list.Value) : flag.ValueText;
    }

    /// <summary>A script that names its endpoints must not fail because of a context that it never asked for.</summary>
    private static (string, ConnectionFile)? CurrentOf(GlobalFlags flags, OutputWriter warnings)
    {
        bool namesEndpoints = flags.Endpoints.IsGiven || flags.DiscoverySrv.Value.Length > 0;
        bool namesMachine = NamesMachine();
        try
        {
            string current = flags.Contexts.Current;
            if (namesMachine && !namesEndpoints && current != ContextStore.Local)
                warnings.Line($"warning: {MachineLayout.Variable} is set, and wins over the current context {current}");
            return namesMachine ? null : Read(flags, current);
        }
        catch (CommandException) when (namesEndpoints || namesMachine)
        {
            return null;
        }
    }

    private static (string, ConnectionFile)? Read(GlobalFlags flags, string name) => name == ContextStore.Local ? null : (name, flags.Contexts.Read(name));

    /// <returns>What the flags name beside the file's endpoints, and the flag that does; null for nothing.</returns>
    private static (Flag Source, string Place)? OtherPlace(GlobalFlags flags, ConnectionFile file)
    {
        if (flags.DiscoverySrv.Value.Length > 0)
            return (flags.DiscoverySrv, $"the domain {flags.DiscoverySrv.Value}");
        return flags.Endpoints.IsGiven && flags.NamedEndpoints.FirstOrDefault(endpoint => !file.Has(endpoint)) is { } other ? (flags.Endpoints, other) : null;
    }
}
