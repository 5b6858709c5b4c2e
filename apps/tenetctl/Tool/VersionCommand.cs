using Tenet.CommandLine;

namespace Tenet.Ctl.Tool;

/// <summary><c>version</c>, in the format that scripts parse.</summary>
internal static class VersionCommand
{
    public const string Version = "3.7.1";
    private const string ApiVersion = "3.7";

    public static Command Create() => new("version", $"Prints the version of {CommandTree.Name}")
    {
        Group = CommandGroups.Utility,
        Example = "tenetctl version",
        Run = static invocation =>
        {
            invocation.Console.Out.Line($"etcdctl version: {Version}\nAPI version: {ApiVersion}");
            return Task.FromResult(ExitCode.Success);
        },
    };
}
