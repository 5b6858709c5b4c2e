using Tenet.CommandLine;
using Tenet.Ctl.Changes;

namespace Tenet.Ctl.Connection;

/// <summary>Writes commands for a shell, with the user's connection flags. A flag beside its variable is an error.</summary>
/// <param name="globals">The flags that the commands repeat.</param>
/// <param name="endpoint">The one member that they must go to; null for the user's endpoints.</param>
internal sealed class AdvisedCommands(GlobalFlags globals, string? endpoint)
{
    public string Slow(string arguments) => Of(IsInEnvironment(globals.CommandTimeout) ? arguments : $"--command-timeout=10m {arguments}");

    public string Of(string arguments)
    {
        IEnumerable<string> flags = PrintedConnection.Flags(globals, endpoint);
        if (endpoint is null)
            return string.Join(' ', [CommandTree.Name, .. flags, arguments]);
        string url = UndoCommand.Quoted(RawText.Encode(endpoint));
        bool takesVariable = IsInEnvironment(globals.Endpoints) && PrintedConnection.ContextOf(globals, endpoint) is null;
        string start = takesVariable ? $"{GlobalFlags.VariableName(globals.Endpoints)}={url} {CommandTree.Name}" : $"{CommandTree.Name} --endpoints={url}";
        return string.Join(' ', [start, .. flags, arguments]);
    }

    private bool IsInEnvironment(Flag flag) => globals.Variables.Contains(GlobalFlags.VariableName(flag));
}
