namespace Tenet.App.Checking;

/// <summary>How a file starts a member.</summary>
/// <param name="Command">The program and its arguments.</param>
/// <param name="Variables">Its environment.</param>
internal sealed record MemberStart(string[] Command, Dictionary<string, string> Variables)
{
    /// <summary>Stands for a text that only the real start knows.</summary>
    public const char Unknown = '\uFFFC';

    /// <summary>Reads a file by the path under which the member sees it.</summary>
    public Func<string, string> ReadFile { get; init; } = SettingsFile.Read;

    /// <summary>Tells whether a directory outlasts the change of program.</summary>
    public Func<string, bool> Keeps { get; init; } = static _ => true;

    public static bool IsServer(string program) => Path.GetFileName(program) is "etcd" or "tenet";
}
