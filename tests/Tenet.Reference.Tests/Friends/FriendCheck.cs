using System.Text.RegularExpressions;

namespace Tenet.Reference.Tests.Friends;

/// <summary>Compares the table of friends with what the projects grant and use.</summary>
internal sealed partial class FriendCheck(IEnumerable<Project> projects)
{
    public const string TablePath = "eng/Friends.txt";

    private readonly Dictionary<string, Project> _projects = projects.ToDictionary(static project => project.Name);

    /// <summary>Each problem says what to change.</summary>
    public List<string> Problems(IEnumerable<string> table)
    {
        ILookup<Grant, Symbol> uses = (
            from friend in _projects.Values
            from symbol in InternalsUsedBy(friend)
            where symbol.Assembly != friend.Name
            select (Grant: new Grant(symbol.Assembly, friend.Name, symbol.Namespace), Symbol: symbol)).ToLookup(static use => use.Grant, static use => use.Symbol);
        List<string> problems = [];
        HashSet<Grant> declared = [];
        foreach (string line in table.Where(static line => line.Length > 0 && line[0] != '#'))
        {
            if (Grant.Parse(line) is not { } grant)
                problems.Add($"Write this line of {TablePath} as owner, friend and namespace, with spaces only between them:\n{line}");
            else if (!declared.Add(grant))
                problems.Add($"Remove the second copy of this line from {TablePath}:\n{line}");
            else if (new[] { grant.Owner, grant.Friend }.FirstOrDefault(IsNotReferenced) is { } missing)
                problems.Add($"Add a reference to {missing} to Tenet.Reference.Tests.csproj, so that this line can be checked:\n{line}");
            else if (!uses.Contains(grant))
                problems.Add($"Remove this unused line from {TablePath}:\n{line}");
        }

        problems.AddRange(
            from use in uses
            where !declared.Contains(use.Key)
            select $"{use.Key.Friend} uses the internal {use.First()}. Avoid that, or add this line to {TablePath}:\n{use.Key}");
        problems.AddRange(
            from owner in _projects.Values
            from friend in FriendsOutsideTable(owner, declared)
            where _projects.Keys.Contains(friend, StringComparer.OrdinalIgnoreCase)
            select $"Remove the InternalsVisibleTo for {friend} from {owner.Name}. Only {TablePath} may grant that.");
        return problems;
    }

    private static IEnumerable<string> FriendsOutsideTable(Project owner, HashSet<Grant> declared)
    {
        IEnumerable<string> inTable = declared.Where(grant => grant.Owner == owner.Name).Select(static grant => grant.Friend);
        IEnumerable<string> compiled = owner.Assembly?.Friends ?? [];

        // Only the text shows a grant that repeats the table, or one of a project that is not referenced here.
        IEnumerable<string> written = owner.Sources.Append(owner.ProjectFile).SelectMany(FriendsWrittenIn);
        return compiled.Except(inTable).Union(written);
    }

    private static IEnumerable<string> FriendsWrittenIn(string text) =>
        WrittenGrant().Matches(text).SelectMany(static match => match.Groups[1].Value.Split(';', StringSplitOptions.TrimEntries));

    [GeneratedRegex("""InternalsVisibleTo(?:Attribute)?(?:\(|\s[^>]*?Include=)"([^",]+)""")]
    private static partial Regex WrittenGrant();

    private bool IsNotReferenced(string name) => _projects.GetValueOrDefault(name) is { Assembly: null };

    private CompiledAssembly? AssemblyOf(Symbol symbol) => _projects.GetValueOrDefault(symbol.Assembly)?.Assembly;

    private IEnumerable<Symbol> InternalsUsedBy(Project friend)
    {
        if (friend.Assembly is null)
            return [];
        IEnumerable<Symbol> visibleConstants =
            from owner in _projects.Values.Select(static project => project.Assembly).OfType<CompiledAssembly>()
            where owner.Friends.Contains(friend.Name)
            from constant in owner.Constants
            select constant;
        return friend.Assembly.References.Where(symbol => AssemblyOf(symbol)?.Internals.Contains(symbol) == true)
            .Concat(friend.Assembly.Overrides.Select(method => Overridden(method.Type, method.Method)).OfType<Symbol>())
            .Concat(ConstantUses.In(friend, visibleConstants));
    }

    private Symbol? Overridden(Symbol type, string method)
    {
        if (AssemblyOf(type)?.BaseTypes[type] is not { } parent)
            return null;
        return AssemblyOf(parent)?.Internals.FirstOrDefault(symbol => symbol.Member == method && symbol.FullTypeName == parent.FullTypeName) ?? Overridden(parent, method);
    }
}
