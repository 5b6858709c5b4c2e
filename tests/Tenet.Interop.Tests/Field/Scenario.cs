using Tenet.Interop.Tests.Processes;

namespace Tenet.Interop.Tests.Field;

/// <summary>The cluster with all programs, and what happens to it. Each step ends when all programs work again.</summary>
internal sealed class Scenario
{
    private readonly Site _site;
    private readonly FieldCluster _cluster;
    private readonly Patroni _patroni;
    private readonly Etcdctl _etcdctl;
    private readonly IFieldProgram[] _programs;

    public Scenario(Site site, int databaseNodes)
    {
        _site = site;
        _cluster = new FieldCluster(site);
        _patroni = new Patroni(site, _cluster, databaseNodes);
        _etcdctl = new Etcdctl(site, _cluster);
        _programs = [new Kubernetes(site, _cluster), _patroni, new Prometheus(site, _cluster), new PythonGrpc(site, _cluster), _etcdctl];
    }

    public async Task StartAsync()
    {
        await _cluster.FoundAsync(new Dictionary<string, string[]>
        {
            [Kubernetes.User] = Kubernetes.Prefixes,
            [Patroni.User] = [Patroni.Prefix],
            [PythonGrpc.User] = [PythonGrpc.Prefix],
            [Etcdctl.User] = [Etcdctl.Prefix],
        });
        _site.Note("the cluster runs");
        await Task.WhenAll(_programs.Select(static program => program.StartAsync()));
        _site.Note("all programs run");
    }

    public Task KeepsPrimaryAsync(Func<Task> meanwhile) => _patroni.KeepsPrimaryAsync(meanwhile);

    public async Task RestartInTurnAsync()
    {
        foreach (FieldMember member in _cluster.Members)
        {
            member.AssertAliveWithinMemoryLimit();
            _site.Note($"{member.Name} restarts");
            Assert.Equal(143, await member.Program.StopAsync());
            await _cluster.StartAsync(member);
            await AllWorkAsync();
        }
    }

    public async Task KillLeaderAsync()
    {
        FieldMember leader = await _cluster.LeaderAsync();
        leader.AssertAliveWithinMemoryLimit();
        _site.Note($"the leader {leader.Name} is killed");
        await leader.Program.KillAsync();
        await AllWorkAsync();
        await _cluster.StartAsync(leader);
    }

    public async Task FreezeLeaderAsync()
    {
        FieldMember leader = await _cluster.LeaderAsync();
        RunningProgram frozen = leader.Program;
        await _etcdctl.HoldLeaseAsync(through: _cluster.Members.First(member => member != leader), async () =>
        {
            _site.Note($"the leader {leader.Name} freezes");
            await frozen.PauseAsync();
            await AllWorkAsync();
        });
        await frozen.ResumeAsync();
        await AllWorkAsync();
    }

    public async Task CheckAsync()
    {
        await Task.WhenAll(_programs.Select(static program => program.CheckAsync()));
        await _cluster.CheckCopiesAsync();
        foreach (FieldMember member in _cluster.Members)
            member.AssertAliveWithinMemoryLimit();
    }

    private async Task AllWorkAsync()
    {
        await Task.WhenAll(_programs.Select(static program => program.WorksAsync()));
        _site.Note("all programs work");
    }
}
