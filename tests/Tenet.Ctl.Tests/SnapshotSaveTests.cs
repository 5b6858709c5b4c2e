using System.Diagnostics;
using Tenet.Hosting;
using Tenet.Server;

namespace Tenet.Ctl.Tests;

public sealed class SnapshotSaveTests
{
    [LinuxFact]
    public async Task A_name_that_cannot_get_a_file_is_refused_and_a_pipe_is_not_replaced()
    {
        using TemporaryDirectory directory = new();
        using (Process made = Process.Start("mkfifo", [directory["pipe"]]))
            await made.WaitForExitAsync();
        await using TenetMember member = await TenetMember.StartAsync(TenetOptions.InMemory() with { ListenClientUrls = [EtcdUrl.Parse("http://127.0.0.1:0")] });
        foreach ((string path, string problem) in new[] { (directory["pipe"], "is no regular file"), ("", "the name of the file is empty") })
        {
            (int code, _, string error) = await Tool.RunAsync($"--endpoints={member.Urls[0]}", "--dial-timeout=30s", "snapshot", "save", path);
            Assert.Contains(problem, error, StringComparison.Ordinal);
            Assert.Equal(5, code);
        }

        Assert.Equal(0, Assert.Single(new DirectoryInfo(directory.Path).GetFiles()).Length);
    }
}
