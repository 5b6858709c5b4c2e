using System.Diagnostics;
using Tenet.TestSupport.Processes;

namespace Tenet.WebConsole.Tests;

/// <summary>Runs the tests in <c>Modules/</c>, for the page's modules that need no browser.</summary>
public sealed class ModuleTests
{
    private static readonly string Folder = Path.Combine(SourceTree.Root, "tests", "Tenet.Console.Tests");

    [NodeFact]
    public async Task Values_read_as_kubectl_shows_them_and_secrets_stay_hidden() =>
        Assert.Matches(@"# pass [1-9]\d*\n# fail 0\n", await NodeAsync("--test", "--test-reporter=tap", "Modules/values.test.mjs"));

    [NodeFact]
    public async Task Damaged_values_do_not_break_the_page() =>
        Assert.Matches(@"# pass [1-9]\d*\n# fail 0\n", await NodeAsync("--test", "--test-reporter=tap", "Modules/fuzz.test.mjs"));

    [NodeFact]
    public async Task Objects_that_the_API_server_wrote_read_as_its_own_JSON() =>
        Assert.Equal("10 objects of 10 kinds are equal\n", await NodeAsync("Modules/kubernetes-pairs.mjs", "Kubernetes"));

    private static async Task<string> NodeAsync(params string[] arguments)
    {
        using Process node = Process.Start(
            new ProcessStartInfo(NodeFactAttribute.Program!, arguments) { WorkingDirectory = Folder, RedirectStandardOutput = true, RedirectStandardError = true })!;
        string[] said = await Task.WhenAll(node.StandardOutput.ReadToEndAsync(), node.StandardError.ReadToEndAsync());
        await node.WaitForExitAsync();
        Assert.True(node.ExitCode == 0, string.Concat(said));
        return said[0];
    }
}

/// <summary>A test that needs Node.js.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class NodeFactAttribute : FactAttribute
{
    public NodeFactAttribute() => Skip = Program is null ? "needs Node.js on the PATH" : null;

    public static string? Program { get; } = Tool.InPath("node");
}
