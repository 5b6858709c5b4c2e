namespace Tenet.Interop.Tests.Field;

/// <summary>The cluster with all programs, and what happens to it. Each step ends when all programs work again.</summary>
internal sealed class Scenario
{
    private readonly Site _site;
    private readonly FieldCluster _cluster;
    private readonly Patroni _patroni;
    private readonly Etcdctl _etcdctl;
    private readonly PythonGrpc _python;
    private readonly IFieldProgram[] _programs;

    public Scenario(Site site, int databaseNodes)
    {
        _site = site;
        _cluster = new FieldCluster(site);
        _patroni = new Patroni(site, _cluster, databaseNodes);
        _etcdctl = new Etcdctl(site, _cluster);
        _python = new PythonGrpc(site, _cluster);
        _programs = [new Kubernetes(site, _cluster), _patroni, new Prometheus(site, _cluster), _python, _etcdctl];
    }

    public FieldCluster Cluster => _cluster;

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

    /// <summary>The members restart in turn. Then leaders are killed and freeze.</summary>
    public async Task DisturbAsync(int rounds)
    {
        await _patroni.KeepsPrimaryAsync(async () =>
        {
            for (int round = 0; round < rounds; round++)
                await RestartInTurnAsync();
        });
        for (int round = 0; round < rounds; round++)
        {
            await KillLeaderAsync();
            await FreezeLeaderAsync();
        }
    }

    /// <summary>Watches, a lease and PostgreSQL's primary stay while tokens expire.</summary>
    public Task OutlastTokensAsync()
    {
        _site.Note("tokens expire");
        return _patroni.KeepsPrimaryAsync(() => _etcdctl.HoldLeaseAsync(through: _cluster.Members[0], _python.OutlastTokensAsync));
    }

    public async Task CheckAsync()
    {
        await Task.WhenAll(_programs.Select(static program => program.CheckAsync()));
        await _cluster.CheckCopiesAsync();
        foreach (FieldMember member in _cluster.Members)
            member.AssertAliveWithinMemoryLimit();
    }

    private async Task RestartInTurnAsync()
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

    private async Task KillLeaderAsync()
    {
        FieldMember leader = await _cluster.LeaderAsync();
        leader.AssertAliveWithinMemoryLimit();
        _site.Note($"the leader {leader.Name} is killed");
        await leader.Program.KillAsync();
        await AllWorkAsync();
        await _cluster.StartAsync(leader);
    }

    private async Task FreezeLeaderAsync()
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

    private async Task AllWorkAsync()
    {
        await Task.WhenAll(_programs.Select(static program => program.WorksAsync()));
        _site.Note("all programs work");
    }
}
