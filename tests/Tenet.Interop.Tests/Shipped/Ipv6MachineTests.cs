using System.Net.Sockets;
using Tenet.Interop.Tests.Shipped.Runtime;
using static Tenet.Interop.Tests.Shipped.ProductionSite;

namespace Tenet.Interop.Tests.Shipped;

/// <summary>The README's three commands, on machines with systemd whose network has only IPv6.</summary>
[Collection(Images.Collection)]
[Trait("Run", "Long")]
public sealed class Ipv6MachineTests(Images images)
{
    [NetworkShippedTheory]
    [InlineData("", @"\[2001:db8::\d\]")]
    [InlineData($"--host $HOSTNAME.{Network.Domain}", $@"n\d\.{Network.Domain}")]
    public async Task Three_commands_give_a_cluster(string flags, string announced)
    {
        await using Network network = await Network.CreateWithDnsAsync(AddressFamily.InterNetworkV6);
        await using ProductionSite site = new(images, network);
        await site.BootAsync("n1", "n2", "n3");
        string printed = "";
        foreach (string line in ShippedFiles.Blocks("README.md", "Install", "console")[0].Trim().Split('\n'))
        {
            string[] typed = line.Split("# ");
            printed += await site.TypeAsync(typed[0], $"{WithToken(typed[1], printed)} {flags}") + "\n";
            Assert.Contains("https://0.0.0.0:2379", await site.TypeAsync(typed[0], "grep listen-client-urls /etc/tenet/tenet.yaml"));
        }

        string[] members = (await site.TypeAsync("n3", "tenetctl member list")).Split('\n');
        Assert.Equal(3, members.Length);
        Assert.All(members, member => Assert.Matches($@"started, n\d, https://{announced}:2380, https://{announced}:2379, false$", member));
        await site.EventuallyAsync("n3", Step("Install", 2));
        await site.TypeAsync("n2", Step("Users"));

        // On a member's machine, the tools leave out a web proxy. Nothing listens at this one.
        await site.TypeAsync("n3", "HTTPS_PROXY=http://[::1]:1 NO_PROXY=none tenetctl endpoint health --cluster");

        // Its certificates expire meanwhile, so it must ask the others for new ones.
        await site.TypeAsync("n1", "systemctl stop tenet");
        await site.PassAsync(days: 50, "n2", "n3");
        await site.PassAsync(days: 50, "n2", "n3");
        await site.TypeAsync("n1", "systemctl start tenet");
        await site.EventuallyAsync("n3", "tenetctl endpoint health --cluster");
        Assert.Equal("hello", await site.TypeAsync("n1", "tenetctl get /app/greeting --print-value-only"));
    }
}
