using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Tenet.Client;
using Tenet.Hosting.Testing;

namespace Tenet.Hosting.Tests.Guest;

/// <summary>The member is the first to start and the last to stop: in any order, from any context, any number of times.</summary>
public sealed class LifeCycleTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private readonly HostApplicationBuilder _builder = Host.CreateEmptyApplicationBuilder(null);

    [Fact]
    public async Task Services_before_and_after_the_member_use_it_in_every_step_of_start_and_stop()
    {
        _builder.Services.AddSingleton<IHostedService, Writer>();
        AddMember();
        _builder.Services.AddSingleton<IHostedService, Writer>();
        using IHost host = _builder.Build();
        await host.StartAsync();
        await host.StopAsync();
        Assert.Equal(HealthStatus.Unhealthy, (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Status);

        TenetServer server = host.Services.GetRequiredService<TenetServer>();
        await server.StartAsync(default);
        await using TenetClient client = server.CreateClient();
        Assert.Equal(1 + 2 * 6, (await client.Kv.RangeAsync(KeyRange.Prefix("step"))).Revision);
    }

    [Fact]
    public async Task A_member_starts_with_its_first_user_and_can_be_stopped_and_started_at_will()
    {
        AddMember();
        AddMember();
        IHost host = _builder.Build();
        TenetServer server = host.Services.GetRequiredService<TenetServer>();
        await using TenetClient client = server.CreateClient();
        await client.PutAsync("key", "before the host");
        await host.StartAsync();
        for (int round = 0; round < 3; round++)
        {
            await Task.WhenAll(server.StopAsync(default), server.StartAsync(default), server.StopAsync(default), server.StartAsync(default), server.StartAsync(default));
            await server.Started.WaitAsync(Eventually.Limit);
            Assert.Equal("before the host", await client.GetAsync("key"));
        }

        await Task.WhenAll(host.StopAsync(), host.StopAsync());
        host.Dispose();
        await host.StopAsync();
        await server.StartAsync(default);
        Assert.Throws<IOException>((await server.Started).Connect);
        Assert.False(server.Failure.IsCompleted);
    }

    [Fact]
    public async Task The_host_can_start_a_failed_member_again()
    {
        await File.WriteAllTextAsync(_directory["data"], "no directory");
        AddMember();
        using IHost host = _builder.Build();
        await host.StartAsync();
        TenetServer server = host.Services.GetRequiredService<TenetServer>();
        await server.Failure.WaitAsync(Eventually.Limit);
        File.Delete(_directory["data"]);
        await server.StartAsync(default);
        await server.Started.WaitAsync(Eventually.Limit);
        Assert.False(server.Failure.IsCompleted);
    }

    [Fact]
    public async Task A_restart_does_not_force_a_new_cluster_again()
    {
        _builder.AddTenetServer(options => options.Configure = _ =>
        {
            TenetOptions plain = TenetOptions.InProcess(_directory["data"]);
            return plain with { Member = plain.Member with { ForceNewCluster = true } };
        });
        using IHost host = _builder.Build();
        TenetServer server = host.Services.GetRequiredService<TenetServer>();
        await using TenetClient client = server.CreateClient();
        await client.Cluster.AddAsync([$"http://127.0.0.1:{Ports.Next()}"], learner: true);
        await server.StopAsync(default);
        await server.StartAsync(default);
        Assert.Equal(2, (await server.Started.WaitAsync(Eventually.Limit)).Member.Members.Count);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task A_thread_with_a_context_or_a_scheduler_of_its_own_can_wait_for_everything(bool hasContext)
    {
        AddMember();
        TaskScheduler exclusive = new ConcurrentExclusiveSchedulerPair().ExclusiveScheduler;
        return hasContext ? UiThread.RunAsync(WaitForAll) : Task.Factory.StartNew(WaitForAll, default, TaskCreationOptions.None, exclusive).WaitAsync(Eventually.Limit);

        void WaitForAll()
        {
            TenetMember.StartAsync(TenetOptions.InMemory()).Result.StopAsync().Wait();
            TenetMember.StartAsync(TenetOptions.InMemory()).Result.DisposeAsync().AsTask().Wait();
            TenetTestCluster cluster = TenetTestCluster.StartAsync().Result;
            cluster.RestartAsync(cluster.WaitForLeaderAsync().Result).Wait();
            cluster[0].CheckReadyAsync().AsTask().Wait();
            cluster.DisposeAsync().AsTask().Wait();
            using IHost host = _builder.Build();
            host.Start();
            using TenetClient client = host.Services.GetRequiredService<TenetServer>().CreateClient();
            Assert.Equal(2, client.Kv.PutAsync("key", "value").Result.Revision);
            host.StopAsync().Wait();
        }
    }

    [Fact]
    public async Task A_member_in_memory_starts_again_with_the_same_options_after_its_log_was_cut()
    {
        TenetOptions options = TenetOptions.InMemory();
        for (int start = 1; start <= 3; start++)
        {
            await using TenetMember member = await TenetMember.StartAsync(options);
            await using TenetClient client = member.CreateClient();
            for (int i = 0; i < 50; i++)
                await client.PutAsync($"key{start}/{i}", new string('v', 200_000));
            Assert.Equal(50 * start, (await client.Kv.RangeAsync(KeyRange.Prefix("key"), new RangeOptions { Limit = 1 })).Count);
        }

        Assert.InRange(options.Files!.List("/data/member/wal").Count, 1, 15);
    }

    public void Dispose() => _directory.Dispose();

    private void AddMember() => _builder.AddTenetServer(options => (options.DataDirectory, options.ListenClientUrls) = (_directory["data"], []));

    private sealed class Writer(TenetServer server) : IHostedLifecycleService
    {
        public Task StartingAsync(CancellationToken cancellationToken) => WriteAsync();

        public Task StartAsync(CancellationToken cancellationToken) => WriteAsync();

        public Task StartedAsync(CancellationToken cancellationToken) => WriteAsync();

        public Task StoppingAsync(CancellationToken cancellationToken) => WriteAsync();

        public Task StopAsync(CancellationToken cancellationToken) => WriteAsync();

        public Task StoppedAsync(CancellationToken cancellationToken) => WriteAsync();

        private async Task WriteAsync()
        {
            await using TenetClient client = server.CreateClient();
            await client.PutAsync("step", "");
        }
    }
}
