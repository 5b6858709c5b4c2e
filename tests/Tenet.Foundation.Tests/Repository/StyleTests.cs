using System.Text.RegularExpressions;

namespace Tenet.Foundation.Tests.Repository;

/// <summary>Rules of style that the build does not check.</summary>
public sealed partial class StyleTests
{
    private const int LineMax = 200;

    [Fact]
    public void Lines_are_short_and_the_type_of_a_new_object_stands_on_the_left() => Assert.Empty(
        from file in ReferenceTests.Files(SourceTree.Root)
        where Path.GetExtension(file) == ".cs"
        from line in File.ReadLines(file).Select(static (text, index) => (Text: text, Number: index + 1))
        let problem = line.Text.Length > LineMax && !line.Text.Contains('"') ? $"longer than {LineMax}" : NewObject().IsMatch(line.Text) ? "write T x = new()" : null
        where problem is not null
        select $"{Path.GetRelativePath(SourceTree.Root, file)}:{line.Number}: {problem}");

    [Fact]
    public void Source_files_end_with_a_newline_and_have_no_byte_order_mark() => Assert.Empty(
        from file in ReferenceTests.Files(SourceTree.Root)
        where Path.GetExtension(file) == ".cs"
        where File.ReadAllBytes(file) is [0xEF, ..] or not [.., (byte)'\n']
        select Path.GetRelativePath(SourceTree.Root, file));

    [GeneratedRegex(@"^\s*(using |await using )?var \w+ = new [A-Z][\w.<>]*(\([^()]*\);)?$")]
    private static partial Regex NewObject();
}
