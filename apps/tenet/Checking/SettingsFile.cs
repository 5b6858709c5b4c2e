using Tenet.App.CommandLine;

namespace Tenet.App.Checking;

/// <summary>Reads a file of settings, with any line ends.</summary>
internal static class SettingsFile
{
    public const int BytesMax = 16 << 20;

    public static string Read(string path)
    {
        if (Directory.Exists(path) || new FileInfo(path) is { Exists: true, Length: > BytesMax })
            throw new FormatException($"{path} is a directory, or too large for a file of settings");
        return ConfigurationText.Read(path).Replace("\r\n", "\n", StringComparison.Ordinal);
    }
}
