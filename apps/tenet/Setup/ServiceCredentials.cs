using System.Collections;
using Tenet.App.Checking;
using Tenet.CommandLine;

namespace Tenet.App.Setup;

/// <summary>The variables with which the service reaches S3.</summary>
internal static class ServiceCredentials
{
    public const string FileName = "aws.env";
    public const string FilePath = $"{MachineLayout.SystemDirectory}/{FileName}";

    private const string KeyId = "AWS_ACCESS_KEY_ID";

    /// <summary>True if this command has variables that the service lacks.</summary>
    public static bool AreNew => Present.Except(Saved).Any();

    public static string Text => string.Concat(Merged.Select(static variable => $"{variable.Key}={SystemdService.Quoted(variable.Value)}\n"));

    private static Dictionary<string, string> Saved => File.Exists(FilePath) ? EnvironmentFile.Parse(File.ReadAllText(FilePath), isForShell: false) : [];

    private static Dictionary<string, string> Present => Environment.GetEnvironmentVariables()
        .Cast<DictionaryEntry>()
        .Where(static variable => ((string)variable.Key).StartsWith("AWS_", StringComparison.Ordinal))
        .ToDictionary(static variable => (string)variable.Key, static variable => (string?)variable.Value ?? "");

    /// <summary>A session's token belongs to its key.</summary>
    private static IEnumerable<KeyValuePair<string, string>> Merged =>
        Present.UnionBy(Saved.Where(static saved => saved.Key != "AWS_SESSION_TOKEN" || !HasOtherKey), static variable => variable.Key);

    private static bool HasOtherKey => Present.TryGetValue(KeyId, out string? key) && key != Saved.GetValueOrDefault(KeyId);

    /// <summary>Gives this command the saved variables that it lacks, so that it reaches the archive as the service will.</summary>
    public static void Load()
    {
        foreach ((string name, string value) in Merged.ToArray())
            Environment.SetEnvironmentVariable(name, value);
    }
}
