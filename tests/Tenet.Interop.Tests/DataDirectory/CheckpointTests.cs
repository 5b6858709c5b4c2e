using Tenet.Foundation.Randomness;
using Tenet.Interop.Tests.Processes;
using Tenet.Interop.Tests.Shipped.Runtime;

namespace Tenet.Interop.Tests.DataDirectory;

/// <summary>A directory that is large enough for a checkpoint goes to programs that know none, is written to there, and comes back.</summary>
[Trait("Run", "Long")]
public sealed class CheckpointTests
{
    private const string Loaded = "loaded the checkpoint";
    private const string Rebuilt = "reading the whole database";

    /// <summary>The last release that knows no checkpoint, and so leaves an outdated one behind.</summary>
    private const string OlderRelease = "273d2921";

    private readonly SeededRandom _random = new(1);

    [InteropFact]
    public async Task A_start_after_kill_9_uses_the_checkpoint_unless_etcd_or_an_older_Tenet_has_written()
    {
        using Scratch scratch = new();
        await using (ServerProcess first = await ServerProcess.StartAsync(Binaries.Subject, scratch["data"]))
        {
            await Workload.FillForCheckpointAsync(first);
            await new Workload(first, _random.Fork()).RunAndKillAsync(600);
        }

        await ReturnAsync(scratch, Loaded);
        foreach (ServerBinary other in new[] { Binaries.NewEtcd, await Host.ReleasedMemberAsync(OlderRelease) })
        {
            await using (ServerProcess server = await ServerProcess.StartAsync(other, scratch["data"], "--backend-batch-limit", "50"))
                await new Workload(server, _random.Fork()).RunAndKillAsync(600);
            await ReturnAsync(scratch, Rebuilt);
            await ReturnAsync(scratch, Loaded);
        }
    }

    /// <summary>Starts Tenet, compares it with etcd on a copy, and kills it under load.</summary>
    private async Task ReturnAsync(Scratch scratch, string expectedLine)
    {
        await Scratch.CopyAsync(scratch["data"], scratch["copy"]);
        await using (ServerProcess etcd = await ServerProcess.StartAsync(Binaries.NewEtcd, scratch["copy"]))
        await using (ServerProcess tenet = await ServerProcess.StartAsync(Binaries.Subject, scratch["data"], "--snapshot-count", "200"))
        {
            Assert.Equal((await etcd.Client.EverythingAsync()).Kvs, (await tenet.Client.EverythingAsync()).Kvs);
            Assert.Equal(await etcd.Client.SummaryAsync(), await tenet.Client.SummaryAsync());
            Assert.Contains(expectedLine, tenet.Log, StringComparison.Ordinal);
            await new Workload(tenet, _random.Fork()).RunAndKillAsync(600);
        }

        Directory.Delete(scratch["copy"], recursive: true);
    }
}
