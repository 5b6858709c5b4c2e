namespace Tenet.Hosting;

/// <summary>Keeps secrets out of the log and the debug pages. An address of an archive with credentials in it is refused, but only after the flags are logged.</summary>
internal static class SecretFlags
{
    private const string Hidden = "***";

    /// <summary>The value of a flag as the log may show it.</summary>
    public static string Hide(string name, string value) => IsSecret(name) ? Hidden : value;

    /// <summary>A command line as the log may show it.</summary>
    public static IEnumerable<string> Hide(IReadOnlyList<string> arguments) => arguments.Select((argument, at) =>
        at > 0 && IsSecret(arguments[at - 1]) ? Hidden : argument.Split('=', 2) is [var name, var value] ? $"{name}={Hide(name, value)}" : argument);

    private static bool IsSecret(string name) => name.TrimStart('-') is "backup-url" or "discovery-password";
}
