using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.Emit;

namespace Tenet.Reference.Tests.Friends;

/// <summary>Plants each kind of violation in two small projects. The compiler takes seconds to start.</summary>
[Trait("Run", "Long")]
public sealed class FriendCheckTests
{
    private const string Allowed = "Owner Friend Owner.Allowed";
    private const string Closed = "Owner              Friend             Owner.Closed";

    private static readonly byte[] OwnerImage = Compile("Owner", """
        [assembly: System.Runtime.CompilerServices.InternalsVisibleTo("Friend")]
        [assembly: System.Runtime.CompilerServices.InternalsVisibleTo("Owner.Tests")]
        namespace Owner.Allowed
        {
            class Shared;
            public class Middle : Closed.Open;
        }
        namespace Owner.Closed
        {
            class Hidden { public const int Size = 1; }
            enum Colour { Red }
            public class Box<T> { internal const int Slots = 1; internal static int Put<U>(T[] items, U more) => 0; }
            public class Open
            {
                public const int Known = 1;
                internal const int Limit = 1;
                internal static int Field;
                internal class Nested;
                public Open() { }
                internal Open(int size) { }
                public static int Value { get; internal set; }
                public static int Run(int number) => 0;
                internal static int Run(Open other) => 0;
                internal virtual void Turn() { }
            }
        }
        """);

    [Theory]
    [InlineData("Hidden", "class C { Hidden x; }")]
    [InlineData("Hidden", "class C { System.Action<Hidden[]> x; }")]
    [InlineData("Open.Nested", "class C { Open.Nested x; }")]
    [InlineData("Open.Field", "class C { int x = Open.Field; }")]
    [InlineData("Open..ctor", "class C { Open x = new(1); }")]
    [InlineData("Open.set_Value", "class C { int x = Open.Value = 1; }")]
    [InlineData("Open.Run", "class C { int x = Open.Run(null); }")]
    [InlineData("Box`1.Put", "class C { int x = Box<int>.Put(null, 1); }")]
    [InlineData("Open.Turn", "class C : Owner.Allowed.Middle { internal override void Turn() { } }")]
    [InlineData("Hidden.Size", "class C { int x = Hidden.Size; }")]
    [InlineData("Colour.Red", "class C { int x = (int)Colour.Red; }")]
    [InlineData("Box`1.Slots", "class C { int x = Box<int>.Slots; }")]
    [InlineData("Open.Limit", "class C { int x = Owner.Closed.Open.Limit; }")]
    [InlineData("Open.Limit", "class C { string x = $\"a://{Open.Limit}\"; }")]
    [InlineData("Open.Limit", "class C : Open { int x = Limit; }")]
    [InlineData("Open.Limit", "using static Owner.Closed.Open; class C { int x = Limit; }")]
    [InlineData("Open.Limit", "using Other = Owner.Closed.Open; class C { int x = Other.Limit; }")]
    public void An_undeclared_use_is_rejected_with_the_line_that_allows_it(string symbol, string code)
    {
        FriendCheck check = new(Projects(code));
        Assert.Equal($"Friend uses the internal {symbol}. Avoid that, or add this line to eng/Friends.txt:\n{Closed}", Assert.Single(check.Problems([Allowed])));
        Assert.Empty(check.Problems([Allowed, Closed]));
    }

    [Theory]
    [InlineData("class C : Open { int x = Open.Run(Open.Known) + Open.Value; }")]
    [InlineData("class C { string x = \"Open.Limit\"; } // Hidden.Size")]
    [InlineData("class C { const int Limit = 1; int x = Limit + C.Limit; }")]
    public void Public_members_comments_and_equal_names_need_no_line(string code) => Assert.Empty(new FriendCheck(Projects(code)).Problems(["# A comment", "", Allowed]));

    [Theory]
    [InlineData(Closed, "Remove this unused line")]
    [InlineData("Friend Owner Friend", "Remove this unused line")]
    [InlineData("Owner Gone Owner.Allowed", "Remove this unused line")]
    [InlineData(Allowed, "Remove the second copy")]
    [InlineData("Owner Friend", "Write this line")]
    [InlineData(" " + Allowed, "Write this line")]
    [InlineData("Owner Apart Owner.Allowed", "Add a reference to Apart")]
    public void A_wrong_line_is_rejected_and_shown(string line, string advice)
    {
        string problem = Assert.Single(new FriendCheck([.. Projects(""), new("Apart", "", [], null)]).Problems([Allowed, line]));
        Assert.StartsWith(advice, problem, StringComparison.Ordinal);
        Assert.EndsWith($":\n{line}", problem, StringComparison.Ordinal);
    }

    [Fact]
    public void A_compiled_grant_outside_the_table_is_rejected() =>
        Assert.Contains("Remove the InternalsVisibleTo for Friend from Owner. Only eng/Friends.txt may grant that.", new FriendCheck(Projects("")).Problems([]));

    [Theory]
    [InlineData("<InternalsVisibleTo Include=\"Apart.Tests;Friend\" />", "")]
    [InlineData("", "[assembly: InternalsVisibleTo(\"Friend\")]")]
    public void A_written_grant_outside_the_table_is_rejected(string projectFile, string source)
    {
        FriendCheck check = new([.. Projects(""), new("Apart", projectFile, [source], null)]);
        Assert.Equal("Remove the InternalsVisibleTo for Friend from Apart. Only eng/Friends.txt may grant that.", Assert.Single(check.Problems([Allowed])));
    }

    private static Project[] Projects(string code)
    {
        string source = $"using Owner.Closed;\n{code}\nclass Permitted : Owner.Allowed.Shared;";
        byte[] friend = Compile("Friend", source, MetadataReference.CreateFromImage(OwnerImage));
        return [new("Owner", "", [], new CompiledAssembly(OwnerImage)), new("Friend", "", [source], new CompiledAssembly(friend))];
    }

    private static byte[] Compile(string name, string source, params MetadataReference[] references)
    {
        MetadataReference runtime = MetadataReference.CreateFromFile(typeof(object).Assembly.Location);
        using MemoryStream image = new();
        EmitResult result = CSharpCompilation.Create(name, [CSharpSyntaxTree.ParseText(source)], [runtime, .. references], new(OutputKind.DynamicallyLinkedLibrary)).Emit(image);
        Assert.True(result.Success, string.Join('\n', result.Diagnostics));
        return image.ToArray();
    }
}
