namespace Tenet.CommandLine;

/// <summary>Suggests completions for the last word. Used by the scripts of <see cref="ShellScripts"/>.</summary>
internal static class Completer
{
    public const string CommandName = "__complete";
    public const string CommandNameWithoutDescriptions = "__completeNoDesc";

    // Tells the shell what to offer besides the suggestions: file names (0) or nothing (4).
    private const int OfferFiles = 0;
    private const int OfferNothing = 4;

    public static async Task<int> WriteAsync(Command root, IReadOnlyList<string> words, OutputWriter output, CancellationToken cancellation)
    {
        bool described = words[0] == CommandName;
        string[] before = [.. words.Skip(1).SkipLast(1)];
        string last = words.Count > 1 ? words[^1] : "";
        (List<(string Word, string Summary)> candidates, int directive) = await CandidatesAsync(CommandSearch.Find(root, before), before, last, cancellation);
        foreach ((string word, string summary) in candidates)
            output.Line(described && summary.Length > 0 ? $"{word}\t{summary}" : word);
        output.Line($":{directive}");
        return ExitCode.Success;
    }

    private static async Task<(List<(string Word, string Summary)>, int Directive)> CandidatesAsync(CommandSearch found, string[] before, string last, CancellationToken cancellation)
    {
        Command command = found.Command;
        int directive = OfferNothing;
        List<(string Word, string Summary)> all = [];
        int equals = last.IndexOf('=', StringComparison.Ordinal);
        if (last is ['-', '-', ..] && equals > 0)
        {
            if (command.FindFlag(last[2..equals]) is { } named)
                all.AddRange(named.Words.Concat(named.MoreWords()).Select(word => (last[..(equals + 1)] + word, "")));
            directive = OfferFiles;
        }
        else if (last is ['-', ..])
        {
            foreach (Flag flag in command.Flags.All.Concat(command.PersistentFlags.All).Concat(command.InheritedFlags()).OrderBy(static flag => flag.Name, StringComparer.Ordinal))
            {
                all.Add(($"--{flag.Name}", flag.Usage));
                if (flag.Shorthand is { } letter)
                    all.Add(($"-{letter}", flag.Usage));
            }
        }
        else if (before.Length > 0 && FlagThatWaits(command, before[^1]) is { } waiting)
        {
            all.AddRange(waiting.Words.Concat(waiting.MoreWords()).Select(static word => (word, "")));
            directive = OfferFiles;
        }
        else if (command.CompleteArgument is { } complete)
        {
            // It prints nothing and reads nothing, so a question for a password cannot block the shell.
            Invocation silent = new(command, new(Stream.Null, Stream.Null, Stream.Null), cancellation);
            all.AddRange((HasNoArgument(found) ? await complete(silent) : []).Select(static word => (word, "")));
        }
        else
        {
            all.AddRange(command.Commands.Where(static below => below.IsListed).Select(static below => (below.Name, below.Summary)));
            all.AddRange(command.ArgumentWords.Select(static word => (word, "")));
            directive = all.Count == 0 ? OfferFiles : OfferNothing;
        }

        all.RemoveAll(candidate => !candidate.Word.StartsWith(last, StringComparison.Ordinal));
        return (all, directive);
    }

    /// <summary>Also sets the flags.</summary>
    private static bool HasNoArgument(CommandSearch found)
    {
        try
        {
            return found.Command.Parse(found.Rest).Arguments.Count == 0;
        }
        catch (UsageException)
        {
            return false;
        }
    }

    /// <summary>Gets the flag before the word if the word is its value.</summary>
    private static Flag? FlagThatWaits(Command command, string word)
    {
        Flag? flag = word switch
        {
            ['-', '-', _, ..] => command.FindFlag(word[2..]),
            ['-', not '-'] => command.FindFlag(word[1]),
            _ => null,
        };
        return flag?.Kind.Alone is null ? flag : null;
    }
}
