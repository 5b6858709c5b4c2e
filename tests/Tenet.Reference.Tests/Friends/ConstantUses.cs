using System.Text.RegularExpressions;

namespace Tenet.Reference.Tests.Friends;

/// <summary>Finds uses of constants in source text. The compiler inlines their values, so the assembly has no reference to them.</summary>
internal static partial class ConstantUses
{
    public static IEnumerable<Symbol> In(Project project, IEnumerable<Symbol> constants)
    {
        // Code in Tenet's namespaces may leave out the first part of another one.
        ILookup<(string Namespace, string Name), Symbol> types = constants.ToLookup(static constant => (constant.Namespace.Split('.', 2)[^1], TypeName(constant)));
        string globalUsings = string.Concat(
            from item in UsingItem().Matches(project.ProjectFile)
            let alias = item.Groups["alias"]
            select $"using {(alias.Success ? $"{alias.Value} =" : "static")} {item.Groups["name"].Value};\n");
        return
            from source in project.Sources
            let text = globalUsings + source
            from type in types
            where text.Contains(type.Key.Name, StringComparison.Ordinal) && text.Contains(type.Key.Namespace, StringComparison.Ordinal)
            let code = CommentOrLiteral().Replace(text, "${interpolated}")
            from name in Name().Matches(code)
            from constant in type
            where constant.Member == name.Value && MeansTypeOf(constant, name.Groups["qualifier"].Value, code)
            select constant;
    }

    private static string TypeName(Symbol constant) => constant.Type.Split('.')[^1].Split('`')[0];

    private static bool MeansTypeOf(Symbol constant, string qualifier, string code)
    {
        string fullName = constant.FullTypeName.Split('`')[0];
        string name = TypeName(constant);
        if (qualifier.Length == 0)
            return Regex.IsMatch(code, $@"using static {Regex.Escape(fullName)}\b|\b(class|record) .*: {name}\b");
        return qualifier == name || Regex.IsMatch(code, $@"using {qualifier} = {Regex.Escape(fullName)}\b");
    }

    /// <summary>An interpolated string is kept, because it has code in it.</summary>
    [GeneratedRegex("""(?<interpolated>\$+@?".*")|//.*|'(?:[^'\\]|\\.)'|"(?:[^"\\\n]|\\.)*["]""")]
    private static partial Regex CommentOrLiteral();

    [GeneratedRegex(@"\b(?=[A-Z])(?<=(?:(?<qualifier>\w+)(?:<[\w<>, ]+>)?\s*\.)?)\w+")]
    private static partial Regex Name();

    [GeneratedRegex("""<Using Include="(?<name>[^"]+)"(?: Alias="(?<alias>\w+)")?""")]
    private static partial Regex UsingItem();
}
