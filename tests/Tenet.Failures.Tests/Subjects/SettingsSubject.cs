using System.Collections.Concurrent;
using Microsoft.Extensions.Configuration;

namespace Tenet.Failures.Tests.Subjects;

/// <summary>A configuration that follows a prefix.</summary>
internal sealed class SettingsSubject(Scenario scenario) : Subject(scenario)
{
    private readonly ConfigurationManager _settings = new();
    private readonly ConcurrentQueue<Exception> _reported = new();

    public override async Task StartAsync()
    {
        await Site.PutAsync("settings/Mode", "loaded");
        await Site.PutAsync("settings/Old", "yes");
        _settings.AddTenet(Client, "settings/", options => (options.Failed, options.LoadTimeout) = (_reported.Enqueue, Wait.Limit));
        Assert.Equal("loaded", _settings["Mode"]);
        await FollowsAsync("before");
    }

    public override async Task AfterBackupAsync()
    {
        await Site.PutAsync("settings/Unsaved", "yes");
        await FollowsAsync("wrong");
    }

    public override async Task DuringAsync()
    {
        switch (Failure)
        {
            case Failure.SilentEndpoint or Failure.FrozenLeader or Failure.BlockedPool:
                await FollowsAsync("during");
                return;
            case Failure.LostQuorum:
                await Wait.ThrowsAsync<UnavailableException>(Client.Kv.GetAsync("settings/Mode"));
                break;
            case Failure.Restore:
                await Wait.UntilAsync(() => _settings["Mode"] != "wrong");
                Assert.Null(_settings["Unsaved"]);
                break;
            case Failure.CompactionInAnOutage:
                await ChangeUnseenAsync();
                break;
            case Failure.ChangedRoles:
                await Wait.UntilAsync(() => _reported.OfType<AccessDeniedException>().Any());
                await ChangeUnseenAsync();
                break;
            case Failure.Disposal:
                await Wait.UntilAsync(() => _reported.OfType<ClientDisposedException>().Any());
                await ChangeUnseenAsync();
                break;
        }

        Assert.Equal("before", _settings["Mode"]);
    }

    public override async Task AfterAsync()
    {
        if (Failure is Failure.CompactionInAnOutage or Failure.ChangedRoles)
        {
            await Wait.UntilAsync(() => _settings["Mode"] == "unseen");
            Assert.Null(_settings["Old"]);
        }

        await FollowsAsync("after");
        if (Failure != Failure.ChangedRoles)
            Assert.Empty(_reported);
    }

    public override ValueTask DisposeAsync()
    {
        _settings.Dispose();
        return base.DisposeAsync();
    }

    private async Task ChangeUnseenAsync()
    {
        await Site.DeleteAsync("settings/Old");
        await Site.PutAsync("settings/Mode", "unseen");
    }

    private async Task FollowsAsync(string mode)
    {
        await Site.PutAsync("settings/Mode", mode);
        await Wait.UntilAsync(() => _settings["Mode"] == mode);
    }
}
