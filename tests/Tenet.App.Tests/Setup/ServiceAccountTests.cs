using System.Diagnostics;
using Tenet.App.Setup;
using Tenet.Foundation.Files;

namespace Tenet.App.Tests.Setup;

public sealed class ServiceAccountTests
{
    [LinuxTheory]
    [InlineData("-un")]
    [InlineData("-u")]
    public void A_user_is_found_by_name_or_number_with_its_group(string form)
    {
        using TemporaryDirectory directory = new();
        string user = Environment.IsPrivilegedProcess ? "nobody" : Environment.UserName;

        ServiceAccount.Of(Id(form)).Own(directory.Path);
        Posix.SyncFileSystem(directory.Path);

        Assert.Equal($"({Id("-u")}, {Id("-g")})", Posix.OwnerOf(directory.Path).ToString());

        string Id(string flag) => Process.RunAndCaptureText("/usr/bin/id", [flag, user]).StandardOutput.Trim();
    }

    [LinuxFact]
    public void A_missing_user_is_named() =>
        Assert.Contains("no-such-user does not exist", Assert.Throws<IOException>(static () => ServiceAccount.Of("no-such-user")).Message, StringComparison.Ordinal);

    [LinuxFact]
    public void A_failed_tool_of_the_system_is_named_with_what_it_has_said()
    {
        Assert.Equal("fine", SystemdService.Run("sh", "-c", "echo fine; echo noise >&2"));
        Assert.EndsWith("has failed: why", Assert.Throws<IOException>(static () => SystemdService.Run("sh", "-c", "echo why >&2; exit 1")).Message, StringComparison.Ordinal);
        Assert.Equal("no-such-tool is not in PATH", Assert.Throws<IOException>(static () => SystemdService.Run("no-such-tool")).Message);
    }
}
