using Tenet.Interop.Tests.Clusters;
using Tenet.Interop.Tests.Processes;
using Tenet.Interop.Tests.Shipped.Runtime;
using Xunit.Abstractions;

namespace Tenet.Interop.Tests.Field;

/// <summary>A cluster of the last release gets today's program, one member at a time, while clients write.</summary>
[Collection(nameof(FieldTests))]
[Trait("Run", "Long")]
public sealed class UpgradeTests(ITestOutputHelper output)
{
    [InteropFact]
    public async Task The_history_stays_linearizable_up_and_back_while_members_catch_up_by_snapshots()
    {
        ServerBinary released = await Host.ReleasedMemberAsync(SourceTree.LastRelease);
        await Cluster.RunAsync(ClusterSettings.SmallSnapshots, [released, released, released], RollingReplacementTests.ReplaceAndReturnAsync);
    }

    [FieldFact]
    public async Task With_TLS_users_and_an_archive_nothing_is_lost_and_the_archive_restores_the_writes_of_both()
    {
        ServerBinary released = await Host.ReleasedMemberAsync(SourceTree.LastRelease);
        await using Site site = new();
        try
        {
            FieldCluster cluster = new(site);
            foreach (FieldMember member in cluster.Members)
                member.Binary = released;
            await cluster.FoundAsync(new Dictionary<string, string[]> { [Etcdctl.User] = [Etcdctl.Prefix], [PythonGrpc.User] = [PythonGrpc.Prefix] });
            IFieldProgram[] programs = [new Etcdctl(site, cluster), new PythonGrpc(site, cluster)];
            await Task.WhenAll(programs.Select(static program => program.StartAsync()));

            foreach (FieldMember member in cluster.Members)
            {
                site.Note($"{member.Name} is upgraded");
                Assert.Equal(143, await member.Program.StopAsync());
                member.Binary = Binaries.Built("tenet");
                await cluster.StartAsync(member);
                await Task.WhenAll(programs.Select(static program => program.WorksAsync()));
            }

            await Task.WhenAll(programs.Select(static program => program.CheckAsync()));
            await cluster.CheckCopiesAsync();
            output.WriteLine(site.Journal);
        }
        catch (Exception failure)
        {
            throw new ClusterTestException($"{failure.Message}\n{site.SaveLogs()}", failure);
        }
    }
}
