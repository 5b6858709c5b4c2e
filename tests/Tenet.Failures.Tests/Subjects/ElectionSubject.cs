using System.Collections.Concurrent;
using Microsoft.Extensions.Logging.Abstractions;
using Tenet.Extensions.Hosting;

namespace Tenet.Failures.Tests.Subjects;

/// <summary>Two instances of a <see cref="LeaderElectedService"/>, of which the first leads, and an observer.</summary>
internal sealed class ElectionSubject(Scenario scenario) : Subject(scenario)
{
    private const string Name = "election";

    private readonly List<Service> _services = [];
    private readonly ConcurrentQueue<Term> _terms = new();
    private Reader<KeyValue> _observer = null!;

    private bool FirstTermIsOver => _terms.First().End.IsCancellationRequested;

    public override async Task StartAsync()
    {
        _observer = new(Client.Elections.ObserveAsync(Name, Stop));
        foreach (string candidate in (string[])["first", "second"])
        {
            _services.Add(new Service(this, candidate));
            await _services[^1].StartAsync(Stop);
            await Wait.UntilAsync(async () => (await Site.ListAsync(Name)).Count == _services.Count);
        }

        Assert.Equal("first", (await ObservedTermAsync(1)).Candidate);
    }

    public override async Task DuringAsync()
    {
        switch (Failure)
        {
            case Failure.SilentEndpoint or Failure.FrozenLeader or Failure.BlockedPool:
                await Wait.RepeatAsync(ProclaimAsync, failure => Site.IsEtcd && (failure is OutcomeUnknownException or UnavailableException));
                await Wait.UntilAsync(() => _observer.Items[^1].ValueText == "during");
                break;
            case Failure.LostQuorum or Failure.Restore:
                await Wait.UntilAsync(() => FirstTermIsOver);
                break;
            case Failure.CompactionInAnOutage:
                await Site.DeleteAsync((await Site.ListAsync(Name))[0].KeyText);
                break;
            case Failure.ChangedRoles:
                await Wait.ThrowsAsync<AccessDeniedException>(_observer.End);
                await Wait.UntilAsync(() => FirstTermIsOver);
                break;
            case Failure.Disposal:
                await Wait.ThrowsAsync<ClientDisposedException>(_observer.End);
                await Wait.UntilAsync(() => _services.TrueForAll(static service => service.ExecuteTask!.IsCompletedSuccessfully));
                Assert.True(FirstTermIsOver);
                Assert.Single(_terms);
                await Wait.UntilAsync(async () => await Site.ListAsync(Name) is []);
                break;
        }
    }

    public override async Task AfterAsync()
    {
        switch (Failure)
        {
            case Failure.SilentEndpoint or Failure.FrozenLeader or Failure.BlockedPool:
                await ObservedTermAsync(1);
                await _services[0].StopAsync(Stop);
                break;
            case Failure.CompactionInAnOutage:
                // Both instances learn of the deleted key at about the same time, so their terms may overlap.
                await Wait.UntilAsync(() => FirstTermIsOver);
                Assert.Equal("second", (await ObservedTermAsync(2)).Candidate);
                return;
            case Failure.ChangedRoles:
                _observer = new(Client.Elections.ObserveAsync(Name, Stop));
                break;
        }

        Assert.True((await ObservedTermAsync(2)).BeganAlone, "two instances led at once");
    }

    public override ValueTask DisposeAsync()
    {
        _services.ForEach(static service => service.Dispose());
        return base.DisposeAsync();
    }

    private async Task<bool> ProclaimAsync()
    {
        await _terms.First().Leadership.ProclaimAsync("during");
        return true;
    }

    /// <summary>Waits until the service, the observer and the cluster agree on the term with this number.</summary>
    private async Task<Term> ObservedTermAsync(int number)
    {
        await Wait.UntilAsync(() => _terms.Count >= number);
        Term term = _terms.Last();
        await Wait.UntilAsync(() => _observer.Items is [.., var leader] && leader.CreateRevision == term.Leadership.FencingRevision);
        Assert.Equal(term.Leadership.FencingRevision, (await Site.ListAsync(Name))[0].CreateRevision);
        Assert.False(term.End.IsCancellationRequested, "the term is over");
        Assert.Equal(number, _terms.Count);
        return term;
    }

    private sealed record Term(string Candidate, Leadership Leadership, bool BeganAlone, CancellationToken End);

    private sealed class Service(ElectionSubject subject, string candidate) : LeaderElectedService(subject.Client, Name, NullLogger.Instance, candidate)
    {
        protected override TimeSpan TimeToLive => subject.TimeToLive;

        protected override Task LeadAsync(Leadership leadership, CancellationToken term)
        {
            bool isAlone = subject._terms.All(static earlier => earlier.End.IsCancellationRequested);
            subject._terms.Enqueue(new Term(Candidate, leadership, isAlone, term));
            return Task.Delay(Timeout.Infinite, term);
        }
    }
}
