using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using Microsoft.Win32.SafeHandles;
using Tenet.Foundation.Files;
using Tenet.Foundation.Processes;

namespace Tenet.Foundation.Tests.Files;

public sealed class OsFileSystemTests : FileSystemContract, IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("tenet-files-").FullName;

    protected override IFileSystem Files => OsFileSystem.Instance;

    protected override string Root => _directory;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public void A_file_that_goes_to_the_disk_in_steps_has_all_its_bytes()
    {
        const int PieceBytes = 100_001;
        byte[] bytes = new byte[50 * PieceBytes];
        new Random(1).NextBytes(bytes);

        using (IFile file = Files.Open(Root + "/large", FileOpenMode.CreateNew, FileAccess.Write))
        {
            for (int at = 0; at < bytes.Length; at += PieceBytes)
                file.WriteEvenly(bytes.AsSpan(at, PieceBytes), at);
        }

        Assert.True(File.ReadAllBytes(Root + "/large").AsSpan().SequenceEqual(bytes));
    }

    [UnixFact]
    [UnsupportedOSPlatform("windows")]
    public void Files_and_directories_get_the_permissions_asked_for()
    {
        Files.Open(Root + "/private", FileOpenMode.CreateNew, FileAccess.Write).Dispose();
        Files.Open(Root + "/shared", FileOpenMode.CreateNew, FileAccess.Write, FilePermissions.Shared).Dispose();
        Files.CreateDirectory(Root + "/a/b");

        Assert.Equal(FilePermissions.Private, File.GetUnixFileMode(Root + "/private"));
        Assert.Equal(FilePermissions.PrivateDirectory, File.GetUnixFileMode(Root + "/a"));
        Assert.Equal(FilePermissions.PrivateDirectory, File.GetUnixFileMode(Root + "/a/b"));
        UnixFileMode shared = File.GetUnixFileMode(Root + "/shared");
        Assert.Equal(FilePermissions.Private, shared & FilePermissions.Private);
        Assert.Equal(UnixFileMode.None, shared & ~FilePermissions.Shared);
    }

    [LinuxFact]
    public void A_file_without_permission_is_refused_by_its_own_error()
    {
        const int Nobody = 65534;
        Files.Open(Root + "/a", FileOpenMode.CreateNew, FileAccess.Write, UnixFileMode.None).Dispose();

        // Root may open anything, so this thread gives up its rights. For other users the call changes nothing.
        int user = SetFileUserOfThread(Nobody);
        try
        {
            Assert.Throws<UnauthorizedAccessException>(() => Files.Open(Root + "/a", FileOpenMode.Existing, FileAccess.Read));
        }
        finally
        {
            _ = SetFileUserOfThread(user);
        }
    }

    /// <summary>Reading a file back shows nothing about fdatasync. An error that only the kernel can return does.</summary>
    [LinuxFact]
    public void A_sync_reaches_the_kernel_and_its_failure_reaches_the_caller()
    {
        using IFile unsyncable = Files.Open("/dev/null", FileOpenMode.Existing, FileAccess.Write);
        Assert.Contains("fdatasync", Assert.Throws<IOException>(unsyncable.SyncData).Message, StringComparison.Ordinal);
    }

    /// <summary>.NET's own sync returns as usual here, as it does after an error of the disk.</summary>
    [UnixFact]
    public void No_kind_of_sync_hides_a_failure()
    {
        const int BadDescriptor = 9;
        using OsFile broken = new(new SafeFileHandle(int.MaxValue, ownsHandle: false), "broken", FileAccess.Write);
        Assert.Equal(BadDescriptor, Assert.Throws<IOException>(broken.Sync).HResult);
        Assert.Equal(BadDescriptor, Assert.Throws<IOException>(broken.SyncData).HResult);
    }

    /// <summary>A child process would keep the file's lock after the member has closed it.</summary>
    [UnixFact]
    public void An_open_file_is_closed_in_child_processes()
    {
        using IFile file = Files.Open(Root + "/a", FileOpenMode.CreateNew, FileAccess.Write);
        Assert.False(PosixProcess.IsInherited((int)((OsFile)file).Handle.DangerousGetHandle()));
    }

    [Fact]
    public void Synced_content_is_what_another_opening_reads()
    {
        using IFile file = Files.Open(Root + "/a", FileOpenMode.CreateNew, FileAccess.ReadWrite);
        file.Preallocate(1 << 20);
        file.Write("abc"u8, 1000);
        file.SyncData();
        file.Sync();
        Files.SyncDirectory(Root);

        byte[] bytes = File.ReadAllBytes(Root + "/a");
        Assert.Equal(1 << 20, bytes.Length);
        Assert.Equal("abc"u8.ToArray(), bytes[1000..1003]);
    }

    [LinuxFact]
    public void A_lock_that_cannot_be_placed_is_an_error_and_not_a_conflict()
    {
        Files.Open(Root + "/a", FileOpenMode.CreateNew, FileAccess.Write).Dispose();
        using IFile reader = Files.Open(Root + "/a", FileOpenMode.Existing, FileAccess.Read);

        // The kernel places no exclusive record lock through a descriptor that cannot write.
        Assert.Throws<IOException>(() => reader.TryLock(FileLockKind.OpenFileDescription));
    }

    [DllImport("libc", EntryPoint = "setfsuid")]
    private static extern int SetFileUserOfThread(int user);
}
