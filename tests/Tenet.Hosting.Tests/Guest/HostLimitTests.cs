namespace Tenet.Hosting.Tests.Guest;

/// <summary>The limits of a process are its host's.</summary>
public sealed class HostLimitTests
{
    [Fact]
    public async Task A_member_leaves_the_soft_limit_of_open_files_alone()
    {
        using HostProcess host = new(["InMemory=true", $"ListenClientUrls:0=http://127.0.0.1:{Ports.Next()}"], softFileLimit: 1000);
        await host.ReadyAsync();
        Assert.Matches("^Max open files +1000 ", await host.AskAsync("file-limit"));
    }
}
