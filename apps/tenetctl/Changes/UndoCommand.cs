using System.Text;
using System.Text.Unicode;
using Tenet.CommandLine;

namespace Tenet.Ctl.Changes;

/// <summary>The command line that undoes a plan. It reaches the same cluster as the same user, and has no password or token.</summary>
internal static class UndoCommand
{
    /// <summary>A command with a prefix, which may be empty, and flags that are quoted already.</summary>
    public static string Text(GlobalFlags globals, string command, ReadOnlySpan<byte> prefix, IEnumerable<string> flags)
    {
        string[] arguments = prefix switch
        {
            [] => [.. flags],
            [(byte)'-', ..] => [.. flags, "--", Quoted(prefix)],
            _ => [Quoted(prefix), .. flags],
        };
        return string.Join(' ', [CommandTree.Name, .. ConnectionFlags(globals), command, .. arguments]);
    }

    /// <summary>Quotes a word for a shell. What a terminal would not show is escaped as bash and zsh read it.</summary>
    public static string Quoted(ReadOnlySpan<byte> word)
    {
        string text = Encoding.UTF8.GetString(word);
        if (text.Length > 0 && text.All(IsPlain))
            return text;
        if (Utf8.IsValid(word) && text.EnumerateRunes().All(GoQuote.IsPrintable))
            return $"'{text.Replace("'", @"'\''", StringComparison.Ordinal)}'";
        return $"$'{string.Concat(word.ToArray().Select(static one => IsPlain((char)one) ? $"{(char)one}" : $@"\x{one:x2}"))}'";
    }

    /// <summary>The flags of this command line that lead to the cluster, without secrets.</summary>
    public static IEnumerable<string> ConnectionFlags(GlobalFlags globals)
    {
        Flag[] flags =
        [
            globals.Endpoints, globals.DiscoverySrv, globals.DiscoverySrvName, globals.InsecureDiscovery, globals.InsecureTransport,
            globals.InsecureSkipTlsVerify, globals.CaCert, globals.Cert, globals.Key, globals.User, globals.MaxRequestBytes,
        ];

        // This machine's member may be down, and a command that names it would not go on to the others.
        if (globals.OtherEndpoints.Count > 0)
            flags = flags[1..];
        return flags.Where(IsOnCommandLine).Select(flag => $"--{flag.Name}={Quoted(RawText.Encode(ValueOf(flag, globals)))}");
    }

    private static bool IsPlain(char letter) => char.IsAsciiLetterOrDigit(letter) || "/._-:,@+".Contains(letter, StringComparison.Ordinal);

    /// <summary>A flag beside its variable is an error.</summary>
    private static bool IsOnCommandLine(Flag flag) => flag.IsGiven && string.IsNullOrEmpty(Environment.GetEnvironmentVariable(EnvironmentFlags.Variable("ETCDCTL", flag.Name)));

    private static string ValueOf(Flag flag, GlobalFlags globals) => flag switch
    {
        Flag<IReadOnlyList<string>> list => string.Join(',', list.Value),
        _ when flag == globals.User => flag.ValueText.Split(':')[0],
        _ => flag.ValueText,
    };
}
