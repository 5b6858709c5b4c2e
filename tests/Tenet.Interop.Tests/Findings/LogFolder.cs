namespace Tenet.Interop.Tests.Findings;

/// <summary>
/// A folder for an audit log, which a test can block. A member creates a missing folder again with its next line.
/// So the folder is a symbolic link, and one rename puts a file in its place.
/// </summary>
internal sealed class LogFolder
{
    private readonly string _path;

    public LogFolder(string path)
    {
        _path = path;
        Directory.CreateSymbolicLink(path, Directory.CreateDirectory(path + ".real").FullName);
    }

    public string Flag => $"--audit-log={_path}/audit.log";

    public void Block()
    {
        File.WriteAllText(_path + ".file", "");
        File.Move(_path + ".file", _path, overwrite: true);
    }

    public void Unblock()
    {
        File.Delete(_path);
        Directory.CreateDirectory(_path);
    }
}
