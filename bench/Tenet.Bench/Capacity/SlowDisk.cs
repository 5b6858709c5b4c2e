using System.Globalization;
using System.Runtime.InteropServices;

namespace Tenet.Bench.Capacity;

/// <summary>
/// A file system in an image file, which can be slowed to a cloud's ordinary volume. This process joins a control group, and the servers inherit it.
/// The limits cover what they read and fsync on this disk, but not the kernel's own write-back.
/// </summary>
internal sealed class SlowDisk : IDisposable
{
    public const string Limits = "3,000 IOPS and 125 MB/s";

    private const int Iops = 3_000;
    private const int BytesPerSecond = 125_000_000;
    private const string Controller = "/sys/fs/cgroup/blkio";

    private readonly string _image;
    private readonly string _folder;
    private readonly string _group;
    private readonly PosixSignalRegistration[] _signals;
    private string? _device;

    /// <summary>Mounts the image without limits. It is created if it is missing.</summary>
    public SlowDisk(string image, string folder)
    {
        _image = image;
        _folder = folder;
        if (!File.Exists(image))
        {
            Run("truncate", "-s", "32G", image);
            Run("mkfs.ext4", "-q", "-E", "lazy_itable_init=1,lazy_journal_init=1", image);
        }

        Mount();
        string own = File.ReadLines("/proc/self/cgroup").Select(static line => line.Split(':', 3)).First(static parts => parts[1] == "blkio")[2];
        _group = Directory.CreateDirectory(Path.Join(Controller, own, $"tenet-bench-{Environment.ProcessId}")).FullName;
        Join(_group);
        _signals = [PosixSignalRegistration.Create(PosixSignal.SIGINT, _ => Dispose()), PosixSignalRegistration.Create(PosixSignal.SIGTERM, _ => Dispose())];
    }

    /// <summary>It takes root, loop devices, and the blkio controller of cgroup version 1.</summary>
    public static bool IsAvailable =>
        Environment.IsPrivilegedProcess && File.Exists("/dev/loop-control") && File.Exists($"{Controller}/blkio.throttle.read_iops_device");

    public void Throttle() => Limit(Iops, BytesPerSecond);

    public void Unthrottle() => Limit(0, 0);

    /// <summary>Empties its page cache, the file system's own blocks included, as a reboot does. No server may be running.</summary>
    public void Remount()
    {
        Run("umount", _folder);
        _device = null;
        Mount();
    }

    public void Dispose()
    {
        foreach (PosixSignalRegistration signal in _signals)
            signal.Dispose();
        if (Interlocked.Exchange(ref _device, null) is not null)
            Run("umount", "--lazy", _folder);
        try
        {
            Join(Path.GetDirectoryName(_group)!);
            Directory.Delete(_group);
        }
        catch (IOException)
        {
            Console.Error.WriteLine($"bench: a server is still running; when it has ended, run rmdir {_group}");
        }
    }

    private static string Run(string program, params string[] arguments) => new Executable(program).Output(arguments).Trim();

    private static void Join(string group) => File.WriteAllText(Path.Combine(group, "cgroup.procs"), Environment.ProcessId.ToString(CultureInfo.InvariantCulture));

    private void Mount()
    {
        Run("mount", "-o", "loop,noinit_itable", _image, _folder);
        _device = Run("mountpoint", "-d", _folder);
        // Linux's usual read-ahead of 128 KiB.
        Run("blockdev", "--setra", "256", Run("findmnt", "-no", "SOURCE", _folder));
    }

    private void Limit(int iops, int bytesPerSecond)
    {
        foreach (string way in (string[])["read", "write"])
        {
            File.WriteAllText($"{_group}/blkio.throttle.{way}_iops_device", $"{_device} {iops}");
            File.WriteAllText($"{_group}/blkio.throttle.{way}_bps_device", $"{_device} {bytesPerSecond}");
        }
    }
}
