using Tenet.Interop.Tests.Processes;
using Tenet.TestSupport.Http2.Rules;

namespace Tenet.Interop.Tests.OtherClients;

/// <summary>The table of HTTP/2 rules by which Tenet.Rpc is tested says what real etcd does, and a whole member keeps to it.</summary>
public sealed class RuleTests
{
    [InteropFact]
    public async Task Etcd_and_a_member_keep_all_rules()
    {
        using Scratch scratch = new();
        await using ServerProcess etcd = await ServerProcess.StartAsync(Binaries.NewEtcd, scratch["etcd"]);
        await using ServerProcess subject = await ServerProcess.StartAsync(Binaries.Subject, scratch["subject"]);
        string[][] broken = await Task.WhenAll(BrokenAsync(etcd), BrokenAsync(subject));
        Assert.True(broken[0].Length == 0, $"etcd:\n{string.Join('\n', broken[0])}");
        Assert.True(broken[1].Length == 0, string.Join('\n', broken[1]));
    }

    private static async Task<string[]> BrokenAsync(ServerProcess server)
    {
        ToolResult put = await Tool.RunAsync(Binaries.Etcdctl, ["--endpoints", server.Endpoint, "put", "large"], new string('v', 100_000));
        Assert.True(put.ExitCode == 0, put.Errors);
        return await Task.Run(() => RuleTable.Try(new Uri($"http://{server.Endpoint}"), server.Binary.IsEtcd).Values.OfType<string>().ToArray());
    }
}
