using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;

namespace Tenet.Server.Tests;

/// <summary>The folders of Tenet.Server are layers: each knows only those below it. Features stand side by side.</summary>
public sealed partial class LayerTests
{
    /// <summary>From the bottom up; "" is the folder of the project itself. <c>src/Tenet.Server/README.md</c> says what each is for.</summary>
    private static readonly string[] Layers =
    [
        "Core/Errors", "Core/Threads", "Core/Environment", "Core/Telemetry", "Core/Messages", "Core/Apply", "Core/Auth", "Core/Requests", "Core/Consensus", "Core/Tasks",
        "Core/Healing", "Core/Records", "Core/Findings", "Core/Gate", "Core/Services", "Core", "Startup", "Features", "",
    ];

    /// <summary>Which feature may name which.</summary>
    private static readonly (string User, string Used)[] AllowedUses =
    [
        // A list of changes reads the compacted ones from the archive.
        ("Features/Journal", "Features/Archive"),
    ];

    private static readonly Source[] Files =
    [
        .. Directory.EnumerateFiles(SourceDirectory(), "*.cs", SearchOption.AllDirectories)
            .Select(static path => new Source(Path.GetRelativePath(SourceDirectory(), path), WithoutText(File.ReadAllText(path))))
            .Where(static file => !file.Name.StartsWith("obj", StringComparison.Ordinal)),
    ];

    private static readonly ILookup<string, string> FoldersOfTypes =
        Files.SelectMany(static file => Declaration().Matches(file.Code), static (file, match) => (Type: match.Groups[1].Value, file.Folder))
            .ToLookup(static each => each.Type, static each => each.Folder);

    [Fact]
    public void A_folder_uses_only_types_of_folders_below_it()
    {
        Assert.Equal(Layers.Order(), Files.Select(static file => LayerOf(file.Folder)).Distinct().Order());
        string[] breaches = [.. Files.SelectMany(Breaches)];
        Assert.True(breaches is [], string.Join('\n', breaches));
        Assert.All(AllowedUses, static row => Assert.Contains(row.Used, Files.Where(file => file.Folder == row.User).SelectMany(Uses).Select(static use => use.Folder)));
    }

    [Theory]
    [InlineData("Core/Apply/New.cs", "PrefixAdmission quotas;", "Features/Quotas")]
    [InlineData("Core/New.cs", "using Tenet.Server.Features.Audit;", "Features/Audit")]
    [InlineData("Startup/New.cs", "var note = Features.Sites.StandbyNote.Read(files, directory);", "Features/Sites")]
    [InlineData("Features/Archive/New.cs", "RevisionTimes times;", "Features/Journal")]
    [InlineData("Core/Tasks/New.cs", "MemberFeatures features;", "")]
    public void A_feature_that_is_named_in_the_wrong_place_is_found(string file, string code, string folder) =>
        Assert.EndsWith($"which is in {folder}/", Assert.Single(Breaches(new Source(file, code))), StringComparison.Ordinal);

    [Fact]
    public void Each_feature_is_listed_and_has_a_readme_and_its_own_namespace()
    {
        string list = Files.Single(static file => file.Name == "MemberFeatures.cs").Code;
        Assert.All(Files.Where(static file => LayerOf(file.Folder) == "Features"), file =>
        {
            Assert.Contains($"{Path.GetFileName(file.Folder)}Feature.AddTo(", list, StringComparison.Ordinal);
            Assert.Contains($"namespace Tenet.Server.{file.Folder.Replace('/', '.')};", file.Code, StringComparison.Ordinal);
            Assert.True(File.Exists(Path.Combine(SourceDirectory(), file.Folder, "README.md")), $"{file.Folder} needs a README.md");
        });
    }

    /// <summary>The repair sends databases and entries through the inboxes of the loops.</summary>
    [Fact]
    public void Only_the_repair_reaches_into_the_engine() => Assert.Equal(
        ["Features/Repair/RepairFeature.cs"],
        Files.Where(static file => LayerOf(file.Folder) == "Features" && Engine().IsMatch(file.Code)).Select(static file => file.Name));

    /// <summary>Below the requests a refusal is an EtcdError in a result, so that nothing is left half done by an exception.</summary>
    [Fact]
    public void Only_what_a_service_calls_throws_refusals()
    {
        string root = SourceDirectory();
        string[] below = [.. Layers.TakeWhile(static layer => layer != "Core/Requests").Select(layer => Path.Combine(root, layer)), Path.Combine(root, "../Tenet.State")];
        string[] files = [.. below.SelectMany(static folder => Directory.EnumerateFiles(folder, "*.cs", SearchOption.AllDirectories))];
        Assert.NotEmpty(files);
        Assert.DoesNotContain(files, static path => WithoutText(File.ReadAllText(path)).Contains("ToException()", StringComparison.Ordinal));
    }

    [Fact]
    public void The_reference_lists_each_file_of_the_data_directory()
    {
        string layout = File.ReadAllText(Path.Combine(SourceDirectory(), "../../docs/reference/data-directory.md"));
        Assert.All(typeof(DataFiles).GetFields(), name => Assert.Matches($"`(member/)?{Regex.Escape((string)name.GetRawConstantValue()!)}", layout));
    }

    private static IEnumerable<string> Breaches(Source file) =>
        Uses(file).Where(use => !MayUse(file.Folder, use.Folder)).Select(use => $"{file.Name} uses {use.Name}, which is in {use.Folder}/");

    /// <summary>No code can name a feature's type without naming its namespace, so that test is exact. Names of types decide the rest.</summary>
    private static IEnumerable<(string Name, string Folder)> Uses(Source file) =>
        Names(TypeName(), file.Code).Except(Names(MemberName(), file.Code))
            .SelectMany(static type => FoldersOfTypes[type], static (type, folder) => (type, folder))
            .Concat(Names(FeatureNamespace(), file.Code).Select(static name => (name, name.Replace('.', '/'))));

    private static bool MayUse(string user, string used) =>
        user == used || Array.IndexOf(Layers, LayerOf(used)) < Array.IndexOf(Layers, LayerOf(user)) || AllowedUses.Contains((user, used));

    private static string LayerOf(string folder) => folder.StartsWith("Core", StringComparison.Ordinal) ? folder : folder.Split('/')[0];

    private static string SourceDirectory([CallerFilePath] string here = "") =>
        Path.Combine(Path.GetDirectoryName(here)!, "../../src/Tenet.Server");

    private static IEnumerable<string> Names(Regex name, string code) => name.Matches(code).Select(static match => match.Value);

    private static string WithoutText(string code) => CommentOrString().Replace(code, "");

    [GeneratedRegex(@"//.*|""(?:[^""\\]|\\.)*""")]
    private static partial Regex CommentOrString();

    [GeneratedRegex(@"^(?:public|internal) [\w ]*?(?:class|struct|record|interface|enum) (?:struct |class )?(\w+)", RegexOptions.Multiline)]
    private static partial Regex Declaration();

    /// <summary>A property or parameter, whose name may be that of a type: it stands between its type and a sign, or before a value that it gets or matches.</summary>
    [GeneratedRegex(@"(?<=[\w>?] )[A-Z]\w+(?=[;,)]| [={])|\b[A-Z]\w+(?= = |(\.\w+)?: )")]
    private static partial Regex MemberName();

    [GeneratedRegex(@"(?<!\.)\b[A-Z]\w+\b")]
    private static partial Regex TypeName();

    [GeneratedRegex(@"\bFeatures\.\w+")]
    private static partial Regex FeatureNamespace();

    [GeneratedRegex(@"\.Engine\b|\b(EngineState|MemberEngine)\b")]
    private static partial Regex Engine();

    private sealed record Source(string Name, string Code)
    {
        public string Folder { get; } = string.Join('/', Name.Split('/').SkipLast(1).Take(Name.StartsWith("Startup", StringComparison.Ordinal) ? 1 : 2));

        public override string ToString() => Name;
    }
}
