namespace Tenet.CommandLine;

/// <summary>Finds the command for the given words. An unambiguous prefix of a name is sufficient.</summary>
internal readonly record struct CommandSearch(Command Command, IReadOnlyList<string> Rest, string? Problem)
{
    /// <summary>Finds the command from the root down. <see cref="Rest"/> contains the remaining words: its flags and arguments.</summary>
    public static CommandSearch Find(Command root, IReadOnlyList<string> words)
    {
        List<string> rest = [.. words];
        Command command = root;
        while (true)
        {
            int at = FirstArgument(command, rest);
            if (at < 0)
                return new(command, rest, null);
            if (Below(command, rest[at]) is not { } below)
            {
                // An exit code of 0 for a group's help would make scripts believe that something was checked.
                bool isGroup = command.Commands.Count > 0 && (command.Parent is null || command.Run is null);
                return new(command, rest, isGroup ? Unknown(command, rest[at]) : null);
            }

            rest.RemoveAt(at);
            command = below;
        }
    }

    /// <summary>Gets the index of the first word that is neither a flag nor a flag's value; -1 if there is none.</summary>
    private static int FirstArgument(Command command, List<string> words)
    {
        for (int at = 0; at < words.Count; at++)
        {
            string word = words[at];
            if (word is ['-', '-'])
                return -1;
            if (word is not ['-', ..])
            {
                if (word.Length > 0)
                    return at;
                continue;
            }

            Flag? flag = word is ['-', '-', ..] ? command.FindFlag(word[2..]) : word.Length == 2 ? command.FindFlag(word[1]) : null;
            bool mayTakeNext = (word.StartsWith("--", StringComparison.Ordinal) || word.Length == 2) && !word.Contains('=', StringComparison.Ordinal);
            if (mayTakeNext && flag?.Kind.Alone is null)
                at++;
        }

        return -1;
    }

    private static Command? Below(Command command, string word)
    {
        List<Command> begun = [.. command.Commands.Where(below => below.Name.StartsWith(word, StringComparison.Ordinal))];
        if (begun.Find(below => below.Name == word) is { } named)
            return named;
        if (begun.Count > 1)
            begun.RemoveAll(static below => below.YieldsAbbreviations);
        return begun.Count == 1 ? begun[0] : null;
    }

    private static string Unknown(Command command, string word)
    {
        string problem = $"unknown command {GoQuote.Text(word)} for {GoQuote.Text(command.Path)}{Suggestions(command, word)}";
        return command.Parent is null || problem.EndsWith('\n')
            ? problem
            : $"{problem}: there are {string.Join(", ", command.Commands.Where(static below => below.IsListed).Select(static below => below.Name))}";
    }

    public static string Suggestions(Command command, string word)
    {
        string[] names = [.. command.Commands.Where(static below => below.IsListed).Select(static below => below.Name)];
        string[] synonyms = Array.FindAll(names, name => NearestWord.IsSynonym(word, name));
        string[] near = synonyms.Length > 0 ? synonyms : Array.FindAll(names, name => NearestWord.IsNear(word, name));
        return near.Length == 0 ? "" : $"\n\nDid you mean this?\n\t{string.Join("\n\t", near)}\n";
    }
}
