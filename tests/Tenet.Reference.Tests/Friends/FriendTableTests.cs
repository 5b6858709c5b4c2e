namespace Tenet.Reference.Tests.Friends;

public sealed class FriendTableTests
{
    [Fact]
    public void Projects_use_exactly_the_internals_that_the_table_grants()
    {
        FriendCheck check = new(
            from parent in new[] { "src", "apps" }
            from directory in Directory.EnumerateDirectories(Path.Combine(SourceTree.Root, parent))
            from file in Directory.EnumerateFiles(directory, "*.csproj")
            select Project.Read(file));
        List<string> problems = check.Problems(File.ReadLines(Path.Combine(SourceTree.Root, FriendCheck.TablePath)));
        Assert.True(problems.Count == 0, string.Join("\n\n", problems));
    }
}
