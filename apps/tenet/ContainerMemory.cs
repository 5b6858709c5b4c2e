using System.Globalization;

namespace Tenet.App;

/// <summary>Reads the memory limit of this process's cgroup. The runtime reads it too, but does not tell when it changes.</summary>
/// <param name="files">The files with the limits of the cgroup and of its parents.</param>
internal sealed class ContainerMemory(string[] files)
{
    /// <summary>Finds the files of cgroup v1 or v2; null if there are none.</summary>
    /// <param name="process">The directory of this process in /proc.</param>
    public static ContainerMemory? Find(string process = "/proc/self")
    {
        string[][] groups = [.. Lines($"{process}/cgroup").Select(static line => line.Split(':', 3))];
        string[]? ofVersion1 = Array.Find(groups, static group => group is [_, var controllers, _] && HasMemory(controllers));
        if ((ofVersion1 ?? Array.Find(groups, static group => group is ["0", "", _])) is not [_, _, var path])
            return null;
        foreach (string[] mount in Lines($"{process}/mountinfo").Select(static line => line.Split(' ')))
        {
            if (mount is not [_, _, _, var root, var directory, .., var type, _, var options] || !path.StartsWith(root, StringComparison.Ordinal))
                continue;
            if (ofVersion1 is null && type == "cgroup2")
                return Along(directory, path[root.Length..], "memory.max");
            if (type == "cgroup" && HasMemory(options))
                return Along(directory, path[root.Length..], "memory.limit_in_bytes");
        }

        return null;
    }

    /// <summary>The lowest of the limits, which is huge if none is set; null if no file can be read.</summary>
    public long? ReadLimit() => files.Min(static file => Lines(file) is [var text] ? BytesOf(text) : (long?)null);

    private static long BytesOf(string text) => long.TryParse(text, CultureInfo.InvariantCulture, out long bytes) ? bytes : long.MaxValue;

    private static bool HasMemory(string controllers) => controllers.Split(',').Contains("memory");

    private static ContainerMemory Along(string top, string path, string name)
    {
        string[] steps = path.Split('/', StringSplitOptions.RemoveEmptyEntries);
        return new([.. Enumerable.Range(0, steps.Length + 1).Select(depth => Path.Combine([top, .. steps[..depth], name])).Where(File.Exists)]);
    }

    private static string[] Lines(string file)
    {
        try
        {
            return File.ReadAllLines(file);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }
}
