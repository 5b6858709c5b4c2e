using Microsoft.Playwright;
using Tenet.Client;
using Tenet.Hosting;

namespace Tenet.WebConsole.Tests;

/// <summary>Gives each test a member of its own whose console may write.</summary>
public abstract class MemberTestBase(Browser browser) : IAsyncLifetime
{
    protected TenetMember Member { get; private set; } = null!;

    protected TenetClient Store { get; private set; } = null!;

    public async Task InitializeAsync()
    {
        Member = await Browser.StartMemberAsync();
        Store = Member.CreateClient();
    }

    public async Task DisposeAsync()
    {
        await Store.DisposeAsync();
        await Member.DisposeAsync();
    }

    protected Task<Window> OpenAsync(string place = "keys", BrowserNewContextOptions? options = null) => browser.OpenAsync(Member.Urls[0], place, options);
}
