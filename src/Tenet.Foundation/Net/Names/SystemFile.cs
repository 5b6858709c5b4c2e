namespace Tenet.Foundation.Net.Names;

internal static class SystemFile
{
    /// <summary>Reads a file such as resolv.conf. One that is missing or that this process may not read counts as empty, as it does for glibc.</summary>
    public static string[] ReadLines(string path)
    {
        try
        {
            return File.ReadAllLines(path);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }
}
