using System.Collections;

namespace Tenet.CommandLine;

/// <summary>
/// Sets flags from environment variables: <c>--dial-timeout</c> from <c>PREFIX_DIAL_TIMEOUT</c>. Setting both is an error.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class EnvironmentFlags
{
    /// <summary>Gets the name of a flag's variable.</summary>
    public static string Variable(string prefix, string flag) => $"{prefix}_{flag.ToUpperInvariant().Replace('-', '_')}";

    /// <summary>
    /// Sets the flags that are not on the command line from their variables. A malformed value leaves the default, as in etcd's tools.
    /// Unknown variables with the prefix cause a warning.
    /// </summary>
    /// <param name="prefix">The prefix of the variables.</param>
    /// <param name="flags">The flags.</param>
    /// <param name="variables">All environment variables.</param>
    /// <param name="warnings">Receives warnings.</param>
    /// <param name="known">Variables with the prefix that are used elsewhere.</param>
    /// <exception cref="SilentExitException">A flag is set both ways. The message has been written.</exception>
    public static void Apply(string prefix, IEnumerable<Flag> flags, IDictionary variables, WarningLog warnings, params ReadOnlySpan<string> known)
    {
        HashSet<string> given = [];
        HashSet<string> used = [];
        foreach (Flag flag in flags)
        {
            string variable = Variable(prefix, flag.Name);
            if (flag.IsGiven)
                given.Add(variable);
            else if (variables[variable] is string { Length: > 0 } value)
            {
                used.Add(variable);
                flag.Set(value);
            }
        }

        foreach (DictionaryEntry entry in variables)
        {
            string variable = (string)entry.Key;
            if (used.Contains(variable) || known.Contains(variable))
                continue;
            if (given.Contains(variable))
            {
                warnings.Write("fatal", "conflicting environment variable is shadowed by corresponding command-line flag (either unset environment variable or disable flag))",
                    ("environment-variable", variable));
                throw new SilentExitException(ExitCode.Error);
            }

            if (variable.StartsWith(prefix + "_", StringComparison.Ordinal))
                warnings.Write("warn", "unrecognized environment variable", ("environment-variable", $"{variable}=***"));
        }
    }
}
