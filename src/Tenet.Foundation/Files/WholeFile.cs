namespace Tenet.Foundation.Files;

/// <summary>Reads and writes small files as a whole.</summary>
internal static class WholeFile
{
    /// <summary>The limit for reading. Anything longer was not written here.</summary>
    private const int BytesMax = 1 << 20;

    /// <returns>Null if there is no such file.</returns>
    public static byte[]? Read(IFileSystem files, string path, int bytesMax = BytesMax)
    {
        if (!files.FileExists(path))
            return null;
        using IFile file = files.Open(path, FileOpenMode.Existing, FileAccess.Read);
        byte[] bytes = new byte[Math.Min(file.Length, bytesMax)];
        return bytes[..file.Read(bytes, 0)];
    }

    /// <summary>For files that claim nothing if they cannot be read.</summary>
    public static byte[] ReadOrEmpty(IFileSystem files, string path)
    {
        try
        {
            return Read(files, path) ?? [];
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    /// <summary>Writes a file durably. A crash leaves the old content or the new one.</summary>
    public static void Write(IFileSystem files, string path, byte[] content, UnixFileMode permissions = FilePermissions.Private)
    {
        using DurableFile file = new(files, path, permissions: permissions);
        file.Write(content);
        file.Finish();
    }
}
