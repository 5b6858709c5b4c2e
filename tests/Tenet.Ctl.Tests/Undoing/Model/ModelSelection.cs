namespace Tenet.Ctl.Tests.Undoing.Model;

/// <summary>A selector as it is typed, and what it means by the manual.</summary>
internal sealed record ModelSelection(string Words, Func<ModelChange, bool> Has)
{
    public static string[] Authors { get; } = ["ann", "bob", "root"];

    public static string[] Keys { get; } =
    [
        "/a/x", "/a/x2", "/a/y", "/a/y/x", "/b/x", "/b/y",
        "/registry/namespaces/shop", "/registry/pods/shop/x", "/registry/pods/shop2/x", "/registry/minions/shop", "/registry/a.io/things/shop/x",
    ];

    /// <summary>True if only the states at both ends count, and not the changes in between.</summary>
    public bool ComparesStates => !Words.Split(' ').Intersect(["--only", "--until", "--author", "--deletions"]).Any();

    public static ModelSelection Choose(Random random, ModelState state)
    {
        string author = random.Pick(Authors);
        long[] revisions = [.. random.GetItems<ModelChange>([.. state.Changes], 2).Select(static each => each.Revision).Order()];
        ModelMoment[] moments = [.. random.GetItems<ModelMoment>([.. state.Moments], 2).OrderBy(static each => each.State.Revision)];
        ModelSelection[] parts =
        [
            random.Pick<ModelSelection>(
                new("/", static _ => true),
                new("/a/", static each => each.Key.StartsWith("/a/", StringComparison.Ordinal)),
                new("--exact /a/x", static each => each.Key == "/a/x"),
                new("--match /*/x", static each => each.Key is "/a/x" or "/b/x"),
                new("--match **/x", static each => each.Key.EndsWith("/x", StringComparison.Ordinal)),
                new("--namespace shop", static each => each.Key is "/registry/namespaces/shop" or "/registry/pods/shop/x" or "/registry/a.io/things/shop/x")),
            random.Pick<ModelSelection>(
                new($"--only {revisions[1]}", each => each.Revision == revisions[1]),
                new($"--only {revisions[0]}-{revisions[1]}", each => each.Revision >= revisions[0] && each.Revision <= revisions[1]),
                new($"--since {moments[1].Time}", each => each.Revision > moments[1].State.Revision),
                new($"--since {moments[0].Point}", each => each.Revision > moments[0].State.Revision),
                new($"--since {moments[0].Time} --until {moments[1].Point}", each => each.Revision > moments[0].State.Revision && each.Revision <= moments[1].State.Revision)),
            random.Pick<ModelSelection>(new("", static _ => true), new("--deletions", static each => each.After is null), new($"--author {author}", each => each.Author == author)),
        ];
        return new(string.Join(' ', parts.Select(static part => part.Words)).Trim(), change => parts.All(part => part.Has(change)));
    }

    /// <summary>What each key is if its selected changes are taken off the end of its history, where that is not what it is now.</summary>
    public IEnumerable<(string Key, string? Value)> Undone(ModelState state) =>
        from all in state.Changes.GroupBy(static each => each.Key)
        let value = all.Reverse().SkipWhile(Has).FirstOrDefault()?.After
        where value != all.Last().After
        select (all.Key, value);

    /// <summary>What each key was before its last selected changes.</summary>
    public IEnumerable<(string Key, string Value)> Overwritten(ModelState state) =>
        from all in state.Changes.GroupBy(static each => each.Key)
        let value = all.Reverse().SkipWhile(each => !Has(each)).SkipWhile(Has).FirstOrDefault()?.After
        where value is not null
        select (all.Key, value);
}

internal static class RandomChoices
{
    public static T Pick<T>(this Random random, params IReadOnlyList<T> choices) => choices[random.Next(choices.Count)];
}
