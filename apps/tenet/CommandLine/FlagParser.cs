using Tenet.Hosting.Settings;

namespace Tenet.App.CommandLine;

/// <summary>The result of parsing the command line.</summary>
/// <param name="Problem">The errors, one per line; null if there are none.</param>
/// <param name="Rest">The arguments after the last flag.</param>
internal readonly record struct ParsedArguments(string? Problem, IReadOnlyList<string> Rest);

/// <summary>
/// Parses the command line by the rules of Go's flag package: one or two dashes; the value after <c>=</c> or as the next argument, whatever
/// that is; switches never use the next argument; the last occurrence of a flag counts; the first argument that is not a flag ends the
/// flags. Go stops at the first error; here all errors are reported. System.CommandLine cannot be configured for these rules
/// (docs/adr/0001-flags.md).
/// </summary>
internal static class FlagParser
{
    public static ParsedArguments Parse(IReadOnlyList<string> arguments, FlagValues values)
    {
        List<string> problems = [];
        int next = 0;
        while (next < arguments.Count)
        {
            string argument = arguments[next];
            if (argument.Length < 2 || argument[0] != '-')
                break;
            next++;
            int dashes = argument[1] == '-' ? 2 : 1;
            if (argument.Length == dashes)
                break; // "--" ends the flags
            string name = argument[dashes..];
            if (name[0] is '-' or '=')
            {
                problems.Add($"bad flag syntax: {ShownSettings.Name(argument)}");
                continue;
            }

            string? value = null;
            int equals = name.IndexOf('=');
            if (equals >= 0)
                (name, value) = (name[..equals], name[(equals + 1)..]);

            // -h is Go's short form of --help.
            if ((FlagTable.Find(name) ?? (name == "h" ? FlagTable.Find("help") : null)) is not { } flag)
            {
                string? nearest = NearestName.Find(name, FlagTable.All.Where(known => known.AliasOf is null && known.Gate is null && known.Standing != FlagStanding.Retired)
                    .Select(known => known.Name));
                problems.Add($"flag provided but not defined: -{ShownSettings.Name(name)}{(nearest is null ? "" : $"\n(did you mean --{nearest}?)")}");
                // The next argument is probably the value of the unknown flag.
                if (value is null && next < arguments.Count && !arguments[next].StartsWith('-'))
                    next++;
                continue;
            }

            if (flag.Kind == FlagKind.Switch || flag.Standing == FlagStanding.Ignored)
                value ??= "true";
            else if (value is null && next < arguments.Count)
                value = arguments[next++];
            if (value is null)
                problems.Add($"flag needs an argument: -{name}");
            else if (values.Set(flag, value) is { } problem)
                problems.Add(Invalid(flag, name, ShownSettings.Refused(value), problem));
        }

        return problems.Count > 0 ? new(string.Join('\n', problems), []) : new(null, [.. arguments.Skip(next)]);
    }

    private static string Invalid(Flag flag, string name, string value, string problem) =>
        flag.Kind == FlagKind.Switch ? $"invalid boolean value \"{value}\" for -{name}: {problem}" : $"invalid value \"{value}\" for flag -{name}: {problem}";
}
