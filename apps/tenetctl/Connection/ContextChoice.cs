using Tenet.Client.Connections;
using Tenet.CommandLine;
using Tenet.Protocol.Findings;

namespace Tenet.Ctl.Connection;

/// <summary>Fills in the flags that the user has left out: from a context, or else from this machine's files. What a flag or a variable says always stays.</summary>
internal static class ContextChoice
{
    /// <summary>Unlike the variables of etcdctl's flags, it gives way to its flag. So a printed command that names a context works in every shell.</summary>
    public const string Variable = "ETCDCTL_CONTEXT";

    /// <exception cref="CommandException">The context is needed, and cannot be read.</exception>
    public static void Complete(GlobalFlags flags, OutputWriter warnings)
    {
        if (flags.Context is { IsGiven: true, Value: "" })
            throw new CommandException(ExitCode.BadArguments, "empty string is passed to --context option");
        string? named = Named(flags);
        (string Name, ConnectionFile File)? context = named is null ? CurrentOf(flags) : Read(flags, named);
        flags.HasChosenContext = true;
        if (context is var (name, file))
        {
            if (OtherPlace(flags, file) is not { } other)
            {
                flags.UsedContext = ContextStore.IsPath(name) ? Path.GetFullPath(name) : name;
                Fill(flags, file);
                return;
            }

            flags.UnusedContext = TerminalText.Safe($"context {name} is not used, because {Phrases.WithoutUrlSecrets(other)} is not one of its endpoints");

            // Whoever names a context must not get this machine's root in its place.
            if (named is not null)
            {
                warnings.Line($"warning: the {flags.UnusedContext}");
                return;
            }
        }

        LocalMachine.Complete(flags, MachineLayout.Directory);
    }

    /// <summary>The context of the flag or its variable; null if there is neither.</summary>
    public static string? Named(GlobalFlags flags) =>
        flags.Context.IsGiven ? flags.Context.Value : Environment.GetEnvironmentVariable(Variable) is { Length: > 0 } name ? name : null;

    /// <summary>True if <c>TENET_DIR</c> names a machine. As a variable, it wins over the current context.</summary>
    public static bool NamesMachine() => Environment.GetEnvironmentVariable(MachineLayout.Variable) is { Length: > 0 } directory && LocalMachine.IsIn(directory);

    /// <summary>Gives each flag that is not given its value from the file. A certificate and its key come from the same place.</summary>
    public static void Fill(GlobalFlags flags, ConnectionFile file)
    {
        // The flag reads its text as CSV.
        flags.Fill(flags.Endpoints, string.Join(',', file.Endpoints.Select(static endpoint => $"\"{endpoint.Replace("\"", "\"\"", StringComparison.Ordinal)}\"")));
        flags.Fill(flags.CaCert, file.CaCert);
        if (flags.Cert.IsGiven || flags.Key.IsGiven)
            return;
        flags.Fill(flags.Cert, file.Cert);
        flags.Fill(flags.Key, file.Key);
    }

    /// <summary>A script that names its endpoints must not fail because of a context that it never asked for.</summary>
    private static (string, ConnectionFile)? CurrentOf(GlobalFlags flags)
    {
        try
        {
            return NamesMachine() ? null : Read(flags, flags.Contexts.Current);
        }
        catch (CommandException) when (flags.Endpoints.IsGiven || flags.DiscoverySrv.Value.Length > 0)
        {
            return null;
        }
    }

    private static (string, ConnectionFile)? Read(GlobalFlags flags, string name) => name == ContextStore.Local ? null : (name, flags.Contexts.Read(name));

    /// <returns>What the flags name beside the file's endpoints; null for nothing.</returns>
    private static string? OtherPlace(GlobalFlags flags, ConnectionFile file)
    {
        if (flags.DiscoverySrv.Value.Length > 0)
            return $"the domain {flags.DiscoverySrv.Value}";
        return flags.Endpoints.IsGiven ? flags.NamedEndpoints.FirstOrDefault(endpoint => !file.Has(endpoint)) : null;
    }
}
