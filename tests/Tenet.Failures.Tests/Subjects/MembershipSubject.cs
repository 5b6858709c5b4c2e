using System.Net;
using System.Text.RegularExpressions;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Tenet.Failures.Tests.Subjects;

/// <summary>Orleans' membership table, called as silos call it. No silo runs.</summary>
internal sealed class MembershipSubject(Scenario scenario) : Subject(scenario)
{
    private const string Unanswered = "^(unavailable|outcome unknown):";

    private readonly List<MembershipEntry> _silos = [];
    private IHost? _host;
    private MembershipTableData _known = null!;
    private int _generation;

    private IMembershipTable Table => _host!.Services.GetRequiredService<IMembershipTable>();

    public override Task StartAsync()
    {
        _host = new HostBuilder().ConfigureServices(services => services.AddSingleton(Client)).UseOrleansClient(static orleans => orleans.UseTenetClustering()).Build();
        return JoinAsync();
    }

    public override Task AfterBackupAsync() => JoinAsync();

    public override async Task DuringAsync()
    {
        switch (Failure)
        {
            case Failure.SilentEndpoint or Failure.FrozenLeader or Failure.BlockedPool:
                await JoinAsync();
                break;
            case Failure.LostQuorum or Failure.CompactionInAnOutage:
                await Task.WhenAll(ThrowsAsync("^unavailable:", Table.ReadAllAsync(Stop)), WritesThrowAsync(Unanswered));
                break;
            case Failure.Restore:
                Assert.False(await RepeatAsync(() => Table.InsertRowAsync(NewSilo(), _known.Version.Next(), Stop)), "a version from before the restore was accepted");
                _silos.RemoveAt(1);
                await ListsAllAsync();
                break;
            case Failure.ChangedRoles:
                await ThrowsAsync("^denied:", RepeatAsync(() => Table.ReadAllAsync(Stop)));
                await ThrowsAsync("^denied:", RepeatAsync(() => Table.InsertRowAsync(NewSilo(), _known.Version.Next(), Stop)));
                break;
            case Failure.Disposal:
                await Task.WhenAll(ThrowsAsync("^disposed:", Table.ReadAllAsync(Stop)), WritesThrowAsync("^disposed:"));
                break;
        }
    }

    public override Task AfterAsync() => JoinAsync();

    public override ValueTask DisposeAsync()
    {
        _host?.Dispose();
        return base.DisposeAsync();
    }

    private static async Task ThrowsAsync(string pattern, Task call)
    {
        OrleansException failure = await Wait.ThrowsAsync<OrleansException>(call);
        Assert.Matches(pattern, failure.Message);

        // Orleans could not serialize an exception of the client.
        Assert.Null(failure.InnerException);
    }

    /// <summary>Tenet answers each call while a majority runs and the client reaches one of its members.</summary>
    private Task<T> RepeatAsync<T>(Func<Task<T>> call)
    {
        bool mustAnswer = !Site.IsEtcd && (Failure is Failure.SilentEndpoint or Failure.FrozenLeader);
        return Wait.RepeatAsync(call, failure => !mustAnswer && failure is OrleansException && Regex.IsMatch(failure.Message, Unanswered));
    }

    /// <summary>The row exists already, so the table stays the same if the insert is carried out later.</summary>
    private Task WritesThrowAsync(string pattern) =>
        Task.WhenAll(ThrowsAsync(pattern, Table.InsertRowAsync(_silos[0], _known.Version.Next(), Stop)), ThrowsAsync(pattern, Table.UpdateIAmAliveAsync(_silos[0], Stop)));

    private MembershipEntry NewSilo() => new()
    {
        SiloAddress = SiloAddress.New(IPAddress.Loopback, 11111, ++_generation),
        Status = SiloStatus.Active,
        HostName = "host",
        SiloName = $"silo {_generation}",
        StartTime = DateTime.UtcNow,
        IAmAliveTime = DateTime.UtcNow,
    };

    private async Task JoinAsync()
    {
        MembershipEntry silo = NewSilo();
        _silos.Add(silo);
        await RepeatAsync(async () => await Table.InsertRowAsync(silo, (await Table.ReadAllAsync(Stop)).Version.Next(), Stop));
        await ListsAllAsync();
    }

    private async Task ListsAllAsync()
    {
        _known = await RepeatAsync(() => Table.ReadAllAsync(Stop));
        Assert.Equal(_silos.Select(static silo => silo.SiloName), _known.Members.Select(static row => row.Item1.SiloName).Order());
        Assert.Equal(_silos.Count, _known.Version.Version);
    }
}
