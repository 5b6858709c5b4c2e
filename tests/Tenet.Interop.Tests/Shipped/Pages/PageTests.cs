using System.Text.RegularExpressions;
using Tenet.Interop.Tests.Shipped.Runtime;

namespace Tenet.Interop.Tests.Shipped.Pages;

/// <summary>
/// Runs the commands of the manual as they are printed. Each page has a story in this folder: a script that sets up what the page assumes, runs its blocks with
/// <c>page HEADING [NUMBER]</c>, and checks what they did.
/// </summary>
[Collection(Images.Collection)]
public sealed partial class PageTests(Images images)
{
    private const string Stories = "tests/Tenet.Interop.Tests/Shipped/Pages";

    /// <summary>These need several machines or Kubernetes, and have tests of their own.</summary>
    private static readonly string[] Elsewhere =
        [.. ((string[])["credentials", "kube-apiserver", "kubernetes", "machines", "production", "sites", "undo-kubernetes"]).Select(static page => $"docs/operations/{page}.md")];

    public static TheoryData<string> Pages =>
    [
        .. Directory.GetFiles(ShippedFiles.PathOf("docs/operations"), "*.md").Select(static path => Path.GetRelativePath(SourceTree.Root, path))
            .Append("docs/getting-started.md").Except(Elsewhere).Where(static page => BlocksOf(page).Count > 0).Order(),
    ];

    [Theory]
    [MemberData(nameof(Pages))]
    [InlineData("README.md")]
    public void Every_block_of_commands_is_in_the_story_of_its_page(string page)
    {
        string story = ShippedFiles.Text(StoryOf(page));
        Assert.All(BlocksOf(page).Keys, block => Assert.Matches($@"page '{Regex.Escape(block.Heading)}'{(block.Number == 1 ? "(?! [2-9]( |$))" : $" {block.Number}")}", story));
    }

    /// <summary>The container has a network of its own, in which 10.0.0.0/24 is the loopback.</summary>
    [ShippedTheory]
    [MemberData(nameof(Pages))]
    [Trait("Run", "Long")]
    public async Task The_commands_of_a_page_work_with_the_programs_of_a_release(string page)
    {
        using Processes.Scratch scratch = await PrepareAsync(page);
        Release release = await images.ReleaseAsync();
        await using Network network = await Network.CreateAsync();
        Node node = await network.AddAsync("machine");
        await Host.RunAsync("ip", "-n", node.Namespace, "address", "add", "10.0.0.1/24", "dev", "lo");
        await using Container machine = new(new ContainerSettings(await images.GetAsync("tenet-machine"))
        {
            Node = node,
            EntryPoint = ["bash", "/story/run.sh"],
            Volumes = [(scratch.Path, "/story"), (release.Directory, "/release"), (release.Files, "/programs")],
        });
        await Eventually.TrueAsync("the story ends", complaint => Task.FromResult(machine.HasEnded || complaint.Note(machine.Log)), TimeSpan.FromMinutes(3));
        Assert.True(await machine.EndsAsync() == 0, machine.Log);
    }

    /// <summary>The README's commands need the checkout and the SDK, so only the network and the processes are kept apart.</summary>
    [ShippedFact]
    [Trait("Run", "Long")]
    public async Task The_commands_of_the_README_work_in_the_checkout()
    {
        using Processes.Scratch scratch = await PrepareAsync("README.md");
        string[] environment = ["env", "MSBUILDDISABLENODEREUSE=1", "UseSharedCompilation=false", $"CHECKOUT={SourceTree.Root}"];
        // The first build may need the network.
        await Host.RunLongAsync([.. environment, "sh", "-ec", "$CHECKOUT/dev run --version; $CHECKOUT/dev ctl version"]);
        await Host.RunLongAsync([.. environment, "unshare", "--net", "--pid", "--fork", "--mount-proc", "--kill-child", "bash", scratch["run.sh"]]);
    }

    private static string StoryOf(string page) => $"{Stories}/{Path.GetFileNameWithoutExtension(page).ToLowerInvariant()}.sh";

    private static async Task<Processes.Scratch> PrepareAsync(string page)
    {
        Processes.Scratch scratch = new();
        File.Copy(ShippedFiles.PathOf($"{Stories}/run.sh"), scratch["run.sh"]);
        File.Copy(ShippedFiles.PathOf(StoryOf(page)), scratch["story.sh"]);
        foreach (((string heading, int number), string commands) in BlocksOf(page))
            await File.WriteAllTextAsync(scratch[$"{heading}.{number}"], commands);
        return scratch;
    }

    /// <summary>Gets the blocks of shell commands by their heading and their number below it.</summary>
    private static Dictionary<(string Heading, int Number), string> BlocksOf(string page)
    {
        Dictionary<(string Heading, int Number), string> blocks = [];
        (string heading, int number) = ("", 0);
        foreach (Match part in HeadingOrBlock().Matches(ShippedFiles.Text(page)))
        {
            if (part.Groups["heading"].Success)
                (heading, number) = (part.Groups["heading"].Value, 0);
            else if (part.Groups["language"].Value == "sh")
                blocks[(heading, ++number)] = part.Groups["text"].Value;
        }

        return blocks;
    }

    [GeneratedRegex(@"^#+ (?<heading>[^\n]+)|^```(?<language>\w*)\n(?<text>.*?)^```", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex HeadingOrBlock();
}
