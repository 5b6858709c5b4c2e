using Google.Protobuf;
using Tenet.Client.Past.Selecting;
using Tenet.CommandLine;
using Tenet.Ctl.Keys;
using Tenet.Ctl.Times;
using Tenet.Foundation.Text;
using Tenet.Undo.Moments;
using Tenet.Undo.Selecting;

namespace Tenet.Ctl.Changes;

/// <summary>The flags that select keys and changes. They are the same for <c>history</c>, <c>diff</c>, <c>export</c> and <c>rollback</c>.</summary>
internal sealed class SelectorFlags(FlagSet flags)
{
    private const string UsualRoot = "/registry/";

    private readonly Flag<bool> _exact = flags.Switch("exact", false, "the argument is one key, and not a prefix");
    private readonly Flag<string> _match = flags.Text("match", "", "only keys that match this pattern: * is any text without a slash, ** is any text");
    private readonly Flag<string> _namespace = flags.Text("namespace", "", "only this Kubernetes namespace and its objects. A prefix is then the API server's --etcd-prefix");
    private readonly Flag<string> _only = flags.Text("only", "", "only what these revisions did, such as 4711 or 4711-4720,4725");
    private readonly Flag<string> _since = flags.Text("since", "", "only changes after this state: a revision, a time, how long ago it was, or a point");
    private readonly Flag<string> _until = flags.Text("until", "", "only changes up to this state (default: the present)");
    private readonly Flag<string> _author = flags.Text("author", "", "only changes by this user, or by the client certificate with this name");
    private readonly Flag<bool> _deletions = flags.Switch("deletions", false, "only deletions");

    /// <summary>The command's own name for <c>--since</c>.</summary>
    public Flag<string>? SinceAlias { get; init; }

    /// <summary>The command's own name for <c>--until</c>.</summary>
    public Flag<string>? UntilAlias { get; init; }

    /// <summary>True if the flags say enough to do without a prefix.</summary>
    public bool IsAimed => _match.IsGiven || _namespace.IsGiven || _only.IsGiven || _author.IsGiven;

    /// <summary>True if the keys are all those with a prefix.</summary>
    public bool IsPrefix => !_exact.Value && !_match.IsGiven && !_namespace.IsGiven;

    /// <summary>One of the given flags that select among changes; null if all are about keys.</summary>
    public Flag? ChangeFlag => Array.Find<Flag>([_only, _since, _until, _author], static flag => flag.IsGiven) ?? (_deletions.Value ? _deletions : null);

    /// <summary>The flags that select keys, for another command line.</summary>
    public IEnumerable<string> KeyWords => Words(_exact, _match, _namespace);

    /// <summary>Those, and the ones that select by author and kind.</summary>
    public IEnumerable<string> FilterWords => KeyWords.Concat(Words(_deletions, _author));

    private Flag<string> Since => SinceAlias is { IsGiven: true } ? SinceAlias : _since;

    private Flag<string> Until => UntilAlias is { IsGiven: true } ? UntilAlias : _until;

    /// <param name="argument">The prefix or the key; empty for all keys.</param>
    /// <param name="needsStart">True if the changes must have a beginning.</param>
    /// <exception cref="CommandException">A flag is wrong or missing, or two contradict each other.</exception>
    public Selection Read(string argument, bool needsStart)
    {
        (Flag, Flag?)[] rivals = [(_since, SinceAlias), (_until, UntilAlias), (_only, Since), (_only, Until), (_exact, _namespace)];
        Array.ForEach(rivals, static pair => PastCalls.RequireOne(pair.Item1, pair.Item2));
        if (needsStart && !Since.IsGiven && !_only.IsGiven)
            throw new CommandException(ExitCode.Error, $"required flag(s) \"{(SinceAlias ?? _since).Name}\" not set. Give it a revision or a time, or name one change with --only REVISION");
        return new Selection(KeysOf(argument))
        {
            Since = Since.Read(MomentText.Parse),
            Until = Until.Read(MomentText.Parse),
            Only = _only.Read(RevisionSet.Parse),
            Author = _author.Read(static name => name.Length > 0 ? name : throw new FormatException("--author is empty: name a user, as `history` prints it")),
            IsDeletionsOnly = _deletions.Value,
        };
    }

    /// <summary>The first line of a report.</summary>
    public string Heading(string argument, Selection selection, ulong clusterId)
    {
        string keys = DescribeKeys(argument);
        return $"{char.ToUpperInvariant(keys[0])}{keys[1..]} in cluster {HexId.Text(clusterId)}{(selection.IsWholePeriod ? "" : $", only {DescribeChanges(selection)}")}";
    }

    /// <summary>Names the keys for people, in lower case.</summary>
    public string DescribeKeys(string argument)
    {
        string keys = argument switch
        {
            _ when _namespace.IsGiven => $"namespace {GoQuote.Text(_namespace.Value)}",
            "" => _match.IsGiven ? "keys" : "all keys",
            _ => $"{(_exact.Value ? "key" : "prefix")} {GoQuote.Bytes(Bytes.Of(argument).Span)}",
        };
        return _match.IsGiven ? $"{keys} matching {GoQuote.Bytes(Bytes.Of(_match.Value).Span)}" : keys;
    }

    /// <summary>Names the kind, the author and the revisions for people, such as <c>deletions by "deploy"</c>.</summary>
    public static string DescribeChanges(Selection selection)
    {
        string author = selection.Author is { } name ? $" by {GoQuote.Text(name)}" : "";
        string revisions = selection.Only is { } only ? $" in {(only.First == only.Last ? "revision" : "revisions")} {only}" : "";
        return $"{(selection.IsDeletionsOnly ? "deletions" : "changes")}{author}{revisions}";
    }

    private static IEnumerable<string> Words(Flag<bool> mark, params Flag<string>[] texts) =>
        texts.Where(static flag => flag.IsGiven).Select(static flag => $"--{flag.Name} {UndoCommand.Quoted(RawText.Encode(flag.Value))}").Concat(mark.Value ? [$"--{mark.Name}"] : []);

    private static string NamespaceOf(string name) => name.Length > 0 && name.All(static letter => letter is (>= 'a' and <= 'z') or (>= '0' and <= '9') or '-')
        ? name
        : throw new FormatException($"{GoQuote.Text(name)} is no name of a Kubernetes namespace: it has lower-case letters, digits and hyphens");

    /// <summary>Below a longer prefix, keys would be split at the wrong slashes.</summary>
    private static ByteString RootOf(string argument)
    {
        string root = argument.Length == 0 ? UsualRoot : $"{argument.TrimEnd('/')}/";
        return root.StartsWith(UsualRoot, StringComparison.Ordinal) && root != UsualRoot
            ? throw new CommandException(ExitCode.BadArguments, $"with --namespace, the prefix is the API server's --etcd-prefix. For one kind of object, leave it out and add --match '{root}**'")
            : Bytes.Of(root);
    }

    private KeySelector KeysOf(string argument)
    {
        if (_exact.Value && argument.Length == 0)
            throw new CommandException(ExitCode.BadArguments, "--exact needs a key as the argument");
        KeyPattern? pattern = _match.Read(static text => new KeyPattern(Bytes.Of(text).Span));
        string? name = _namespace.Read(NamespaceOf);
        ByteString prefix = name is null ? Bytes.Of(argument) : RootOf(argument);
        ByteString fixedPart = pattern?.Prefix ?? prefix;
        if (prefix.Span.CommonPrefixLength(fixedPart.Span) < Math.Min(prefix.Length, fixedPart.Length))
            throw new CommandException(ExitCode.BadArguments, $"no key with the prefix {GoQuote.Bytes(prefix.Span)} can match. A pattern is for the whole key: begin it with the prefix, or with **");
        KeySpan range = _exact.Value ? KeySpan.Single(prefix) : KeySpan.Prefix(fixedPart.Length > prefix.Length ? fixedPart : prefix);
        return new KeySelector(range) { Filter = new KeyFilter(pattern, name is null ? null : (name, prefix)).Passes };
    }
}
