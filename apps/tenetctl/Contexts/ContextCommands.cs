using Tenet.Client.Connections;
using Tenet.CommandLine;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Output;

namespace Tenet.Ctl.Contexts;

/// <summary><c>context</c> and its sub-commands.</summary>
internal static class ContextCommands
{
    public static Command Create(GlobalFlags globals) => new Command("context <subcommand>", "Names the clusters that you work with, and chooses one")
    {
        Group = CommandGroups.Utility,
        YieldsAbbreviations = true,
        Description = $"""
            Names the clusters that you work with, and chooses one. A context has the endpoints, the CA, a certificate and its key.

            --context is obeyed whatever variables are set. Without it, a command uses the context of {ContextChoice.Variable}, else the current one.
            Flags and their variables win over those two, and with other endpoints than its own, such a context is not used at all.
            The context "{ContextStore.Local}" is always there: it is this machine's member.
            """,
        Example = """
            tenetctl context add prod app/connection.json
            tenetctl context use prod
            tenetctl --context staging get /app/ --prefix
            """,
    }.Add(Add(globals), Use(globals), List(globals), Current(globals), Remove(globals));

    private static Command Add(GlobalFlags globals) => new("add <name> [connection file]", "Adds a context from a connection file, or from flags")
    {
        Description = """
            Adds a context from a connection file or its directory, or from --endpoints, --cacert, --cert and --key. It warns if it cannot connect.

            The files stay where they are, and are read for each command. So renewed certificates and new endpoints count at once. `user issue` writes a
            connection file, and so do `tenet init` and `tenet join`: pki/connection.json.
            """,
        Example = """
            tenetctl context add prod app/connection.json
            tenetctl context add staging --endpoints https://10.0.0.1:2379 --cacert ca.crt --cert me.crt --key me.key
            """,
        CheckArguments = static arguments => arguments.Count is 1 or 2 ? null : "give a name, and a connection file or --endpoints",
        Run = invocation => AddAsync(globals, invocation),
    };

    private static Command Use(GlobalFlags globals) => new("use <name>", "Makes a context the current one, in all of your terminals")
    {
        Example = "tenetctl context use prod",
        CheckArguments = OneName,
        CompleteArgument = _ => Task.FromResult(Completions.Contexts(globals)),
        Run = invocation =>
        {
            string name = invocation.Arguments[0];
            if (name != ContextStore.Local)
            {
                // A missing or broken context would fail every command.
                globals.Contexts.Require(name);
                globals.Contexts.Read(name);
            }

            globals.Contexts.Use(name);
            invocation.Console.Out.Line($"Switched to context {name}");
            WarnOfVariables(invocation, name);
            return Task.FromResult(ExitCode.Success);
        },
    };

    private static Command List(GlobalFlags globals) => new("list", "Lists the contexts, and marks the current one")
    {
        Example = "tenetctl context list",
        Run = invocation =>
        {
            Report list = ContextReports.List(globals.Contexts);
            if (globals.Contexts.Names.Count > 0)
                WarnOfVariables(invocation, globals.Contexts.Current);
            return Show(globals, invocation, list);
        },
    };

    private static Command Current(GlobalFlags globals) => new("current", "Prints the name of the current context")
    {
        Example = "tenetctl context current",
        Run = invocation =>
        {
            string name = globals.Contexts.Current;
            WarnOfVariables(invocation, name);
            return Show(globals, invocation, ContextReports.Current(name));
        },
    };

    private static Command Remove(GlobalFlags globals) => new("remove <name>", "Removes a context. Its certificates and its connection file stay")
    {
        Example = "tenetctl context remove staging",
        CheckArguments = OneName,
        CompleteArgument = _ => Task.FromResult<IEnumerable<string>>(globals.Contexts.Names),
        Run = invocation =>
        {
            string name = invocation.Arguments[0];
            if (name == ContextStore.Local)
                throw new CommandException(ExitCode.BadArguments, $"the context {name} is always there, and cannot be removed");
            globals.Contexts.Require(name);
            bool isCurrent = globals.Contexts.Current == name;
            globals.Contexts.Remove(name);
            invocation.Console.Out.Line($"Context {name} removed");

            // As with kubectl, its name stays current: commands must not go to another cluster by themselves.
            if (isCurrent)
                invocation.Console.Error.Line("warning: this was the current context. Choose another with `tenetctl context use NAME`");
            return Task.FromResult(ExitCode.Success);
        },
    };

    private static string? OneName(IReadOnlyList<string> arguments) => arguments.Count == 1 ? null : "give the name of one context";

    private static async Task<int> AddAsync(GlobalFlags globals, Invocation invocation)
    {
        string name = invocation.Arguments[0];
        if (!ContextStore.IsName(name))
        {
            throw new CommandException(
                ExitCode.BadArguments, $"{GoQuote.Text(name)} cannot name a context: use letters, digits and - _ . @, but not \"{ContextStore.Local}\" or the name of a .json file");
        }

        (ConnectionFile stored, ConnectionFile file) = invocation.Arguments is [_, var path] ? Linked(globals, path) : FromFlags(globals);
        TlsFiles tls = new(file.Cert, file.Key, file.CaCert, SkipVerify: false, InsecureTransport: true) { IsFromFile = true };
        tls.Open();

        // A printed command that names the context must not come to mean another cluster unnoticed.
        if (globals.Contexts.Has(name) && !File.ReadAllBytes(globals.Contexts.PathOf(name)).AsSpan().SequenceEqual(stored.ToBytes()))
            throw new CommandException(ExitCode.BadArguments, $"the context {name} exists. To replace it, first run `tenetctl context remove {name}`");
        globals.Contexts.Add(name, stored);
        invocation.Console.Out.Line($"Context {name} added. To make it the current one: tenetctl context use {name}");
        invocation.Console.Out.Flush();
        await ConnectionCheck.WarnAsync(globals, file.Endpoints, tls, name, invocation.Console.Error, invocation.Cancellation);
        return ExitCode.Success;
    }

    private static (ConnectionFile Stored, ConnectionFile File) Linked(GlobalFlags globals, string path)
    {
        RefuseGiven("comes from the connection file. Give the file or the flags", globals.Endpoints, globals.CaCert, globals.Cert, globals.Key);
        RefuseOthers(globals);
        try
        {
            string linked = ConnectionFile.ReadOne(path).Link;
            return (new() { Link = linked.Length > 0 ? linked : Path.GetFullPath(path) }, ConnectionFile.Read(path));
        }
        catch (ConnectionFileException unusable)
        {
            throw new CommandException(ExitCode.BadArguments, unusable.Message, unusable);
        }
    }

    private static (ConnectionFile Stored, ConnectionFile File) FromFlags(GlobalFlags globals)
    {
        RefuseOthers(globals);
        if (!globals.Endpoints.IsGiven)
            throw new CommandException(ExitCode.BadArguments, "give a connection file or --endpoints. ETCDCTL_ variables are not stored");
        TlsFiles tls = TlsFiles.Of(globals);
        tls.Open();
        ConnectionFile file = new() { Endpoints = globals.NamedEndpoints, CaCert = Rooted(tls.CaCert), Cert = Rooted(tls.Cert), Key = Rooted(tls.Key) };
        try
        {
            return (file, ConnectionFileParser.Parse(file.ToBytes(), ""));
        }
        catch (ConnectionFileException wrong)
        {
            throw new CommandException(ExitCode.BadArguments, "--endpoints must be client URLs, such as https://HOST:2379, and paths must be visible text", wrong);
        }

        static string Rooted(string path) => path.Length == 0 ? "" : Path.GetFullPath(path);
    }

    private static void RefuseOthers(GlobalFlags globals) => RefuseGiven(
        "is no part of a context, which has only endpoints, CA, certificate and key. Give it to each command, or set its ETCDCTL_ variable",
        globals.User, globals.Password, globals.AuthJwtToken, globals.DiscoverySrv, globals.InsecureSkipTlsVerify, globals.InsecureTransport);

    private static void RefuseGiven(string reason, params Flag[] flags)
    {
        if (Array.Find(flags, static flag => flag.IsGiven) is { } given)
            throw new CommandException(ExitCode.BadArguments, $"--{given.Name} {reason}");
    }

    /// <summary>A forgotten variable would send commands elsewhere than the user has just read.</summary>
    private static void WarnOfVariables(Invocation invocation, string current)
    {
        string[] variables = [ContextChoice.Variable, "ETCDCTL_ENDPOINTS", "ETCDCTL_DISCOVERY_SRV"];
        IEnumerable<string> winning = variables.Where(static variable => !string.IsNullOrEmpty(Environment.GetEnvironmentVariable(variable)));
        if (current != ContextStore.Local && ContextChoice.NamesMachine())
            winning = winning.Append(MachineLayout.Variable);
        foreach (string variable in winning)
            invocation.Console.Error.Line($"warning: {variable} is set, and wins over the current context");
    }

    private static Task<int> Show(GlobalFlags globals, Invocation invocation, Report report)
    {
        string format = !globals.WriteOut.IsGiven && Environment.GetEnvironmentVariable("ETCDCTL_WRITE_OUT") is { Length: > 0 } set ? set : globals.WriteOut.Value;
        new Display(OutputFormats.Parse(format), isHex: false, invocation.Console.Out).Show(report);
        return Task.FromResult(ExitCode.Success);
    }
}
