using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;

namespace Tenet.Server.Tests;

/// <summary>The folders of Tenet.Server are layers: each knows only those below it.</summary>
public sealed partial class LayerTests
{
    /// <summary>From the bottom up; "" is the folder of the project itself. <c>src/Tenet.Server/README.md</c> says what each is for.</summary>
    private static readonly string[] Layers =
    [
        "Errors", "Threads", "Audit", "Environment", "Telemetry", "Messages", "Times", "Apply", "Auth", "Requests", "Consensus", "Archiving", "Tasks", "Startup", "Healing",
        "Pki", "Findings", "Gate", "Services", "Planning", "",
    ];

    [Fact]
    public void A_folder_uses_only_types_of_folders_below_it()
    {
        string root = SourceDirectory();
        (string Layer, string Name, string Code)[] files =
        [
            .. Directory.EnumerateFiles(root, "*.cs", SearchOption.AllDirectories)
                .Select(path => Path.GetRelativePath(root, path))
                .Where(static path => !path.StartsWith("obj", StringComparison.Ordinal))
                .Select(path => (path.Contains('/') ? path[..path.IndexOf('/')] : "", path, WithoutText(File.ReadAllText(Path.Combine(root, path))))),
        ];
        Assert.Equal(Layers.Order(), files.Select(static file => file.Layer).Distinct().Order());

        Dictionary<string, string> layerOf = [];
        foreach ((string layer, _, string code) in files)
        {
            foreach (Match declaration in Declaration().Matches(code))
                layerOf[declaration.Groups[1].Value] = layer;
        }

        Assert.Empty(
            from file in files
            from type in Names(TypeName(), file.Code).Except(Names(MemberName(), file.Code))
            where layerOf.TryGetValue(type, out string? used) && Array.IndexOf(Layers, used) > Array.IndexOf(Layers, file.Layer)
            select $"{file.Name} uses {type}, which is in {layerOf[type]}/");
    }

    /// <summary>Below the requests a refusal is an EtcdError in a result, so that nothing is left half done by an exception.</summary>
    [Fact]
    public void Only_what_a_service_calls_throws_refusals()
    {
        string root = SourceDirectory();
        string[] below = [.. Layers.TakeWhile(static layer => layer != "Requests").Select(layer => Path.Combine(root, layer)), Path.Combine(root, "../Tenet.State")];
        string[] files = [.. below.SelectMany(static folder => Directory.EnumerateFiles(folder, "*.cs", SearchOption.AllDirectories))];
        Assert.NotEmpty(files);
        Assert.DoesNotContain(files, static path => WithoutText(File.ReadAllText(path)).Contains("ToException()", StringComparison.Ordinal));
    }

    [Fact]
    public void Other_folders_reach_the_healing_through_its_interfaces()
    {
        IEnumerable<string> files = Layers.Except(["Healing", ""])
            .SelectMany(static layer => Directory.EnumerateFiles(Path.Combine(SourceDirectory(), layer), "*.cs", SearchOption.AllDirectories));
        Assert.DoesNotContain(files, static path => File.ReadAllText(path).Contains(nameof(Healing.HealingStatus), StringComparison.Ordinal));
    }

    private static string SourceDirectory([CallerFilePath] string here = "") =>
        Path.Combine(Path.GetDirectoryName(here)!, "../../src/Tenet.Server");

    private static IEnumerable<string> Names(Regex name, string code) => name.Matches(code).Select(static match => match.Value);

    private static string WithoutText(string code) => CommentOrString().Replace(code, "");

    [GeneratedRegex(@"//.*|""(?:[^""\\]|\\.)*""")]
    private static partial Regex CommentOrString();

    [GeneratedRegex(@"^(?:public|internal) [\w ]*?(?:class|struct|record|interface|enum) (?:struct |class )?(\w+)", RegexOptions.Multiline)]
    private static partial Regex Declaration();

    /// <summary>A property or parameter, whose name may be that of a type: it stands between its type and a sign, or before the value that it gets.</summary>
    [GeneratedRegex(@"(?<=[\w>?] )[A-Z]\w+(?=[;,)]| [={])|\b[A-Z]\w+(?= = )")]
    private static partial Regex MemberName();

    [GeneratedRegex(@"(?<!\.)\b[A-Z]\w+\b")]
    private static partial Regex TypeName();
}
