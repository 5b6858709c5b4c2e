using Deque.AxeCore.Commons;
using Deque.AxeCore.Playwright;
using Microsoft.Playwright;
using Tenet.Client;
using Tenet.Hosting;
using Tenet.Protocol.Authpb;
using static Microsoft.Playwright.Assertions;

namespace Tenet.WebConsole.Tests;

/// <summary>Each section can be read and used by everybody: in both colour schemes, by keyboard alone, and on a phone.</summary>
[Collection(BrowserGroup.Name)]
public sealed class AccessibilityTests(Browser browser) : IAsyncLifetime
{
    private const string Settings = "/config/shop/limits";

    private TenetMember _member = null!;
    private TenetClient _client = null!;
    private Leadership _leader = null!;

    /// <summary>The places of the page, each with a text that is there when it has been filled.</summary>
    private static IReadOnlyList<(string Name, string Place, string Text)> Sections { get; } =
    [
        ("keys", "keys/" + Settings, "\"max\""), ("live", "live", "4 changes"), ("cluster", "cluster", "leader"), ("leases", "leases", "node-7"), ("users", "users", "read /config/…"),
        ("overview", "overview", "Calls/s"), ("changes", "history", "There are no older changes."),
    ];

    public async Task InitializeAsync()
    {
        _member = await Browser.StartMemberAsync();
        _client = _member.CreateClient();
        await _client.Kv.PutAsync(Settings, """{"max":100}""");
        await _client.Kv.PutAsync(Settings, """{"max":250,"open":true,"owner":"shop"}""");
        await _client.Auth.AddUserAsync("alice", "wonder");
        await _client.Auth.AddRoleAsync("reader");
        await _client.Auth.GrantPermissionAsync("reader", Permission.Types.Type.Read, KeyRange.Prefix("/config/"));
        await _client.Auth.GrantRoleAsync("alice", "reader");
        _leader = await _client.Elections.CampaignAsync("scheduler", "node-7");
        long lease = (await _client.Kv.RangeAsync(KeyRange.Prefix("scheduler"))).Items[0].LeaseId;
        await _client.Kv.PutAsync("scheduler-address", "10.0.0.7", new PutOptions { LeaseId = lease });
    }

    public async Task DisposeAsync()
    {
        await _leader.DisposeAsync();
        await _client.DisposeAsync();
        await _member.DisposeAsync();
    }

    [BrowserTheory]
    [InlineData(ColorScheme.Light)]
    [InlineData(ColorScheme.Dark)]
    [Trait("Run", "Long")]
    public async Task Contrast_names_and_roles_meet_WCAG_AA(ColorScheme colors)
    {
        // The rules are a script, which the page would not let in.
        await using Window window = await browser.OpenAsync(_member.Urls[0], options: new() { ViewportSize = new() { Width = 1280, Height = 800 }, ColorScheme = colors, BypassCSP = true });
        foreach ((string name, string place, string text) in Sections)
        {
            await ShowAsync(window, place, text);
            await RefuseViolationsAsync(window, name);
            await window.PictureAsync($"{name}-{colors}".ToLowerInvariant());
        }

        await ShowAsync(window, Sections[0].Place, Sections[0].Text);
        await window.Button("Edit").ClickAsync();
        await RefuseViolationsAsync(window, "editor");
        await window.Page.Keyboard.PressAsync("Escape");
        await window.Page.Keyboard.PressAsync("h");
        await Expect(window.Page.Locator(".added").First).ToBeVisibleAsync();
        await RefuseViolationsAsync(window, "history");
        await window.PictureAsync($"history-{colors}".ToLowerInvariant());
        await window.Page.Keyboard.PressAsync("n");
        await RefuseViolationsAsync(window, "dialog");
        await window.Page.Keyboard.PressAsync("Escape");
        await window.OpenRollbackAsync("/", "2");
        await window.CountsAsync("1 to change");
        await window.Dialog().GetByText(Settings).ClickAsync();
        await Expect(window.Dialog().Locator(".added").First).ToBeVisibleAsync();
        await RefuseViolationsAsync(window, "preview");
        await window.PictureAsync($"rollback-{colors}".ToLowerInvariant());
    }

    [BrowserFact]
    [Trait("Run", "Long")]
    public async Task Every_control_is_reached_with_the_tabulator_and_shows_that_it_has_the_focus()
    {
        await using Window window = await browser.OpenAsync(_member.Urls[0]);
        foreach ((string name, string place, string text) in Sections)
        {
            await ShowAsync(window, place, text);
            string[] wanted = await window.Page.EvaluateAsync<string[]>(
                """
                () => {
                  document.activeElement.blur();
                  // A control keeps its first name, because its text can change: the link to the health begins as "Checking…".
                  const names = new Map();
                  window.nameOf = e => {
                    if (!names.has(e)) names.set(e, `${e.tagName} ${e.getAttribute('aria-label') ?? e.textContent.trim()}`);
                    return names.get(e);
                  };
                  return [...document.querySelectorAll('button, a[href], input, select, textarea, summary, [tabindex="0"]')].filter(e => e.checkVisibility() && !e.disabled).map(nameOf);
                }
                """);
            Assert.True(wanted.Length > 8, name);
            HashSet<string> reached = [];
            for (int i = 0; i < 2 * wanted.Length && !reached.IsSupersetOf(wanted); i++)
            {
                await window.Page.Keyboard.PressAsync("Tab");
                reached.Add(await window.Page.EvaluateAsync<string>(
                    """
                    () => {
                      const focused = document.activeElement;
                      const marked = focused.querySelector(':scope .cursor') ?? focused;
                      const { outlineStyle, outlineWidth } = getComputedStyle(marked);
                      return focused === document.body || (outlineStyle !== 'none' && parseFloat(outlineWidth) >= 2) ? nameOf(focused) : `without a mark: ${nameOf(focused)}`;
                    }
                    """));
            }

            Assert.DoesNotContain(reached, one => one.StartsWith("without", StringComparison.Ordinal));
            Assert.Empty(wanted.Except(reached));
        }
    }

    [BrowserFact]
    [Trait("Run", "Long")]
    public async Task Dialogs_and_menus_open_with_Enter_and_close_with_Escape()
    {
        await using Window window = await browser.OpenAsync(_member.Urls[0]);
        ILocator dialog = window.Page.GetByRole(AriaRole.Dialog);
        foreach ((_, string place, string text) in Sections)
        {
            await ShowAsync(window, place, text);
            foreach (ILocator opener in await window.Page.GetByRole(AriaRole.Button, new() { NameRegex = new("…$") }).AllAsync())
            {
                await opener.PressAsync("Enter");
                await Expect(dialog).ToBeVisibleAsync();
                await window.Page.Keyboard.PressAsync("Escape");
                await Expect(dialog).ToHaveCountAsync(0);
                await Expect(opener).ToBeFocusedAsync();
            }

            foreach (ILocator opener in await window.Page.Locator("[aria-haspopup=menu]").AllAsync())
            {
                await opener.PressAsync("Enter");
                ILocator item = window.Page.GetByRole(AriaRole.Menuitem).Locator("visible=true").First;
                await Expect(item).ToBeFocusedAsync();
                await window.Page.Keyboard.PressAsync("Escape");
                await Expect(item).ToHaveCountAsync(0);
            }
        }
    }

    [BrowserFact]
    [Trait("Run", "Long")]
    public async Task A_phone_shows_everything_without_scrolling_sideways()
    {
        await using Window window = await browser.OpenAsync(
            _member.Urls[0], options: new() { ViewportSize = new() { Width = 360, Height = 740 }, DeviceScaleFactor = 2, IsMobile = true, HasTouch = true });
        await window.Row("/config/").WaitForAsync();
        await window.PictureAsync("list-phone");
        foreach ((string name, string place, string text) in Sections)
        {
            await ShowAsync(window, place, text);
            await window.PictureAsync($"{name}-phone");
            string[] problems = await window.Page.EvaluateAsync<string[]>(
                """
                () => [...document.querySelectorAll('*')].filter(e => e.checkVisibility()).flatMap(e => {
                  const { left, right, width } = e.getBoundingClientRect();
                  const name = `${e.tagName} ${e.className} ${e.textContent.slice(0, 30)}`;
                  return [
                    ...e.matches('button, a, input, select, td, h1, h2') && width > 0 && (left < 0 || right > innerWidth) ? [`outside: ${name}`] : [],
                    ...e.matches('td > *') && getComputedStyle(e.parentNode).display === 'grid' && left <= e.parentNode.getBoundingClientRect().left ? [`among labels: ${name}`] : [],
                    ...['auto', 'scroll'].includes(getComputedStyle(e).overflowX) && e.scrollWidth > e.clientWidth ? [`scrolls: ${name}`] : []];
                })
                """);
            Assert.Empty(problems);
            Assert.Equal(360, await window.Page.EvaluateAsync<int>("document.documentElement.scrollWidth"));
        }

        // A key covers the list, and is left again.
        await ShowAsync(window, Sections[0].Place, Sections[0].Text);
        await window.Button("Back to the list").TapAsync();
        await Assertions.Expect(window.Row("limits")).ToHaveCSSAsync("height", "40px");
        await window.Row("limits").TapAsync();
        await window.SeesAsync("\"max\"");

        // Copy would take the stored value, not the text in the editor.
        await window.Button("Edit").TapAsync();
        await window.Button("Save").WaitForAsync();
        await Assertions.Expect(window.Button("Copy")).ToBeHiddenAsync();
    }

    private static async Task ShowAsync(Window window, string place, string text)
    {
        await window.Page.EvaluateAsync("place => { location.hash = place; }", place);
        if (place == "live")
        {
            await window.Field("Since").FillAsync("2");
            await window.Page.Keyboard.PressAsync("Enter");
        }

        await Expect(window.Page.GetByText(text).Locator("visible=true").First).ToBeVisibleAsync();
    }

    private static async Task RefuseViolationsAsync(Window window, string where)
    {
        AxeResult result = await window.Page.RunAxe(new AxeRunOptions { RunOnly = new RunOnlyOptions { Type = "tag", Values = ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa", "wcag22aa"] } });
        Assert.Contains(result.Passes, rule => rule.Id == "color-contrast");
        Assert.Empty(result.Violations.SelectMany(rule => rule.Nodes.Select(node => $"{where}: {rule.Id}: {node.Html} {string.Join("; ", node.Any.Concat(node.All).Concat(node.None).Select(check => check.Message))}")));
    }
}
