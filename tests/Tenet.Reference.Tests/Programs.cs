using Tenet.CommandLine;
using Tenet.Foundation.Files.Simulation;

namespace Tenet.Reference.Tests;

/// <summary>The commands of the three programs.</summary>
internal static class Programs
{
    public static TheoryData<string> Names => ["tenet", "tenetctl", "tenetutl"];

    public static CommandProgram Create(string name) => name switch
    {
        "tenet" => App.CommandTree.Create(static _ => throw new InvalidOperationException("no member is started here")),
        "tenetctl" => Ctl.CommandTree.Create(),
        _ => Utl.Commands.CommandTree.Create(new SimFileSystem()),
    };

    public static IEnumerable<Command> WithAllBelow(this Command command) => command.Commands.SelectMany(WithAllBelow).Prepend(command);
}
