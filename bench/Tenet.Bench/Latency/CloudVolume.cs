using System.Diagnostics;
using System.Globalization;

namespace Tenet.Bench.Latency;

/// <summary>A new file system with a journal, on a <see cref="CloudDevice"/> of its own.</summary>
internal sealed class CloudVolume : IDisposable
{
    private const int SectorBytes = 512;

    private readonly Stack<Action> _undo = [];
    private readonly string _device;

    /// <param name="folder">Where it is mounted. It is created.</param>
    /// <param name="system"><c>ext4</c> or <c>xfs</c>.</param>
    public CloudVolume(string folder, string system)
    {
        Folder = Directory.CreateDirectory(folder).FullName;
        try
        {
            _device = Attach(Folder + ".disk");
            string[] settings = system == "ext4" ? ["-J", "size=32", "-N", "8192", "-E", "nodiscard,lazy_itable_init=0,lazy_journal_init=0"] : ["-K"];
            Run($"mkfs.{system}", ["-q", .. settings, _device]);
            Run("mount", _device, Folder);
            _undo.Push(() => Run("umount", Folder));
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    public static bool IsAvailable => Environment.IsPrivilegedProcess && File.Exists("/dev/loop-control") && File.Exists("/dev/fuse");

    public string Folder { get; }

    /// <summary>What the device has got so far, with the file system's own blocks.</summary>
    public long WrittenBytes =>
        SectorBytes * long.Parse(File.ReadAllText($"/sys/block/{Path.GetFileName(_device)}/stat").Split(' ', StringSplitOptions.RemoveEmptyEntries)[6], CultureInfo.InvariantCulture);

    /// <summary>No server may be running on it.</summary>
    public void Dispose()
    {
        while (_undo.TryPop(out Action? undo))
            undo();
    }

    private static string Run(string program, params string[] arguments) => new Executable(program).Output(arguments).Trim();

    private string Attach(string disk)
    {
        File.WriteAllBytes(disk, []);
        Process server = Tool.StartAttached(new Executable(typeof(CloudDevice).Assembly.Location).Binary, [CloudDevice.Verb, disk], readsOutput: true);
        _undo.Push(server.Dispose);
        if (server.StandardOutput.ReadLine() is null)
            throw new InvalidOperationException($"cannot mount a FUSE file at {disk}");
        _undo.Push(() => Run("umount", "--lazy", disk));

        // With direct I/O, the loop device has many requests under way at once, as a real disk has.
        string device = Run("losetup", "--find", "--show", "--direct-io=on", disk);
        _undo.Push(() => Run("losetup", "--detach", device));
        return device;
    }
}
