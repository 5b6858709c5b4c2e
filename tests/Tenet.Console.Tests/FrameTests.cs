using System.Text.RegularExpressions;
using Microsoft.Playwright;
using Tenet.Hosting;
using static Microsoft.Playwright.Assertions;

namespace Tenet.WebConsole.Tests;

/// <summary>What every screen says: which cluster it shows, and how that is.</summary>
[Collection(BrowserGroup.Name)]
[Trait("Run", "Long")]
public sealed class FrameTests(Browser browser)
{
    [BrowserFact]
    public async Task Below_a_sub_path_the_page_shows_and_names_its_own_cluster_also_without_the_last_slash()
    {
        await using Deployment deployment = await Deployment.StartAsync();
        await deployment.Client.Kv.PutAsync("/env", "this is staging");
        await deployment.OtherClient.Kv.PutAsync("/env", "this is production");
        await using Window window = await deployment.OpenAsync(browser, "keys//env");
        await window.SeesAsync("this is staging");
        string name = $"{deployment.Url["https://".Length..]} ({$"{deployment.Member.Member.Status.ClusterId:x}"[..8]})";
        await Expect(window.Page).ToHaveTitleAsync($"{name} · Keys · Tenet");
        await Expect(window.Page.Locator(".health")).ToHaveTextAsync("Healthy");
        await window.Page.SetViewportSizeAsync(360, 740);
        await Expect(window.Page.GetByText(name)).ToBeInViewportAsync(new() { Ratio = 1 });
        await Expect(window.Page.Locator(".health")).ToBeInViewportAsync(new() { Ratio = 1 });

        // The page cannot take its files from the proxy's root.
        await window.Page.RouteAsync(new Regex(@"^https://[^/]+/console/"), route => route.AbortAsync());
        await window.Page.GotoAsync(deployment.Url + "#keys//env", new() { WaitUntil = WaitUntilState.Commit });
        await Expect(window.Page).ToHaveURLAsync(deployment.Url + "/#keys//env");
        await window.SignInAsync(Deployment.Root, Deployment.Password);
        await window.SeesAsync("this is staging");
    }

    [BrowserFact]
    public async Task A_refusal_from_before_the_sign_in_does_not_ask_for_the_password_again()
    {
        await using Deployment deployment = await Deployment.StartAsync();
        await using Window window = await browser.OpenAsync(deployment.Url, "leases");
        await Expect(window.Dialog()).ToBeVisibleAsync();
        TaskCompletionSource<IRoute> held = new();
        await window.Page.RouteAsync("**/v3/kv/range", route => held.SetResult(route), new() { Times = 1 });
        await window.Page.EvaluateAsync("async () => { const { range } = await import('./console/api.js'); window.early = range('/app/a'); }");
        IRoute early = await held.Task;
        await window.SignInAsync(Deployment.Root, Deployment.Password);
        await Expect(window.Dialog()).ToHaveCountAsync(0);

        await early.FallbackAsync();

        Assert.Equal(0, await window.Page.EvaluateAsync<int>("async () => (await window.early).count"));
        await Expect(window.Dialog()).ToHaveCountAsync(0);
    }

    [BrowserFact]
    public async Task A_dialog_that_is_opened_at_once_gets_the_name_of_the_cluster()
    {
        await using TenetMember member = await Browser.StartMemberAsync();
        await using Window window = await browser.OpenAsync(member.Urls[0]);
        TaskCompletionSource isAnswered = new();
        await window.Page.RouteAsync("**/cluster/member/list", async route =>
        {
            await isAnswered.Task;
            await route.FallbackAsync();
        });
        await window.Page.ReloadAsync();
        await window.ChooseAsync("More", "Delete keys…");
        ILocator name = window.Dialog().Locator(".of-cluster b");
        await Expect(name).ToHaveTextAsync(new Uri(member.Urls[0]).Authority);

        isAnswered.SetResult();

        await Expect(name).ToContainTextAsync($"({$"{member.Member.Status.ClusterId:x}"[..8]})");
    }

    [BrowserAndEtcdFact]
    public async Task Health_cannot_be_told_to_a_user_to_whom_etcd_does_not_tell_it()
    {
        await using Deployment deployment = await Deployment.StartEtcdAsync();
        await using Window hers = await deployment.OpenAsync(browser, user: Deployment.Alice);
        await Expect(hers.Page.Locator(".health")).ToHaveTextAsync("Cannot tell");
        await using Window roots = await deployment.OpenAsync(browser);
        await Expect(roots.Page.Locator(".health")).ToHaveTextAsync("Healthy");
    }
}
