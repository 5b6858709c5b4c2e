using Tenet.Foundation.Files;

namespace Tenet.Foundation.Tests.Files;

/// <summary>The way in which Windows replaces a database.</summary>
public sealed class FileReplacementTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    public FileReplacementTests()
    {
        File.WriteAllText(_directory["db"], "old");
        File.WriteAllText(_directory["new"], "new");
    }

    public void Dispose() => _directory.Dispose();

    [Fact]
    public void Only_the_new_file_is_left()
    {
        FileReplacement.ReplaceInSteps(OsFileSystem.Instance, _directory["new"], _directory["db"]);
        Assert.Equal("new", File.ReadAllText(Assert.Single(Directory.GetFiles(_directory.Path))));
    }

    [Fact]
    public void A_failure_puts_the_old_file_back()
    {
        Assert.Throws<FileNotFoundException>(() => FileReplacement.ReplaceInSteps(OsFileSystem.Instance, _directory["missing"], _directory["db"]));
        Assert.Equal("old", File.ReadAllText(_directory["db"]));
    }

    [Theory]
    [InlineData(false, "old")]
    [InlineData(true, "new")]
    public void After_a_crash_one_of_them_is_at_the_target(bool movedBoth, string expected)
    {
        File.Move(_directory["db"], _directory["db.replaced"]);
        if (movedBoth)
            File.Move(_directory["new"], _directory["db"]);
        FileReplacement.Recover(OsFileSystem.Instance, _directory["db"]);
        Assert.Equal(expected, File.ReadAllText(Assert.Single(Directory.GetFiles(_directory.Path, "db*"))));
    }
}
