namespace Tenet.Soak.Machines;

/// <summary>An ext4 file system in a sparse file. Unlike a directory, it can be frozen and filled.</summary>
internal sealed record Volume(string Path)
{
    public static async Task<Volume> MakeAsync(string path, string size)
    {
        await Shell.RunAsync($"truncate -s {size} '{path}.image'; mkfs.ext4 -q -m 0 '{path}.image'; mkdir '{path}'; mount -o loop '{path}.image' '{path}'");
        return new(path);
    }

    /// <summary>Until it is thawed, each write waits.</summary>
    public Task FreezeAsync() => Shell.RunAsync($"fsfreeze --freeze '{Path}'");

    public Task ThawAsync() => Shell.RunAsync($"fsfreeze --unfreeze '{Path}'");
}

internal static class Shell
{
    public static Task RunAsync(string script) => Tool.OutputAsync("sh", "-ec", script);
}
