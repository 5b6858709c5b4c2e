using System.Text;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Tenet.WebConsole.Tests;

/// <summary>The editor, the viewer and the charts, with their libraries and without.</summary>
[Collection(BrowserGroup.Name)]
[Trait("Run", "Long")]
public sealed class EditorTests(Browser browser) : MemberTestBase(browser)
{
    private const string Awkward = "\ufeffone\r\ntwo\0\nthree\rfour\r\n";

    [BrowserAndBundlesFact]
    public async Task An_edit_changes_only_what_was_typed()
    {
        await using Window window = await EditAsync("key", Awkward);
        await Expect(window.Page.Locator(".editing .cm-editor")).ToBeVisibleAsync();
        await TypeInAwkwardAsync(window);
    }

    /// <summary>The window fails the test if the security policy is violated.</summary>
    [BrowserAndBundlesFact]
    public async Task Typing_over_coloured_text_keeps_to_the_security_policy()
    {
        await using Window window = await EditAsync("key", """{"name":"shop"}""" + "\n");
        await Expect(window.Page.Locator(".editing .of-name")).ToBeVisibleAsync();
        await window.Field("New value").FillAsync("""{"port":1}""");
        await Expect(window.Page.Locator(".editing .of-name")).ToHaveTextAsync("\"port\"");
        await window.Page.Keyboard.PressAsync("Control+a");
        await window.Page.Keyboard.TypeAsync("[1]");
        await window.Button("Save").ClickAsync();
        await window.SeesAsync("Saved");
        Assert.Equal("[1]", Encoding.UTF8.GetString((await Store.Kv.GetAsync("key"))!.Value.Span));
    }

    [BrowserFact]
    public async Task Without_the_libraries_the_editor_is_a_text_area_and_charts_show_figures()
    {
        await Store.Kv.PutAsync("key", Awkward);
        await using Window window = await OpenAsync("leases");
        await window.Page.RouteAsync("**/bundles/*", static route => route.FulfillAsync(new() { Status = 404 }));
        await window.Page.GotoAsync(Member.Urls[0] + "/#keys/key");
        await Expect(window.Page.Locator(".value pre")).ToContainTextAsync("three");
        await window.Button("Edit").ClickAsync();
        await Expect(window.Page.Locator(".editing textarea")).ToBeFocusedAsync();
        await TypeInAwkwardAsync(window);

        await window.Page.GotoAsync(Member.Urls[0] + "/#cluster");
        await Expect(window.Page.Locator(".chart").Filter(new() { HasText = "Memory" }).Locator(".plot")).ToContainTextAsync("MB, highest");
    }

    [BrowserAndBundlesFact]
    public async Task A_fault_in_the_syntax_is_named_and_can_be_saved()
    {
        await using Window window = await EditAsync("app.yaml", "name: shop\nports: [80]\n");
        await window.Page.Keyboard.PressAsync("Control+End");
        await window.Page.Keyboard.TypeAsync("name: again");
        await window.SeesAsync("Line 3: This is not valid YAML. Map keys must be unique.");
        await window.Page.Keyboard.PressAsync("Control+Enter");
        await IsStoredAsync("app.yaml", "name: shop\nports: [80]\nname: again");
    }

    [BrowserAndBundlesFact]
    public async Task Tab_leaves_the_editor_and_Escape_closes_first_the_search_and_then_the_editor()
    {
        await using Window window = await EditAsync("key", "text");
        await window.Page.Keyboard.PressAsync("Tab");
        await Expect(window.Field("New value")).Not.ToBeFocusedAsync();
        await window.Field("New value").PressAsync("Control+f");
        await Expect(window.Field("Find")).ToBeFocusedAsync();
        await window.Page.Keyboard.PressAsync("Escape");
        await Expect(window.Field("New value")).ToBeFocusedAsync();
        await window.Page.Keyboard.PressAsync("Escape");
        await Expect(window.Field("Value")).ToHaveTextAsync("text");
    }

    [BrowserAndBundlesFact]
    public async Task A_large_value_has_colours_is_searched_to_its_end_and_is_folded()
    {
        await Store.Kv.PutAsync("large", $"[{string.Join(',', Enumerable.Range(0, 60_000).Select(static i => $$"""{"id":"e{{i}}"}"""))}]");
        await using Window window = await OpenAsync("keys/large");
        ILocator name = window.Field("Value").Locator(".of-name").First;
        await Expect(name).ToHaveCSSAsync("color", "rgb(11, 92, 173)");
        await window.Page.EmulateMediaAsync(new() { ColorScheme = ColorScheme.Dark });
        await Expect(name).ToHaveCSSAsync("color", "rgb(134, 187, 245)");
        Assert.InRange(await window.Page.Locator(".cm-line").CountAsync(), 10, 500);

        await window.Page.GetByTitle("Fold line").Locator("visible=true").Nth(2).ClickAsync();
        await Expect(window.Field("Value")).ToContainTextAsync("{…}");

        // These keys are shortcuts of the page too.
        await window.Button("Find in the text (Ctrl F)").ClickAsync();
        await window.Page.Keyboard.TypeAsync("e59999");
        await window.Page.Keyboard.PressAsync("Enter");
        await Expect(window.Page.Locator(".cm-searchMatch-selected")).ToBeInViewportAsync();
        await Expect(window.Page.Locator(".cm-lineNumbers").GetByText("180000")).ToBeInViewportAsync();
    }

    [BrowserAndBundlesFact]
    public async Task A_chart_tells_the_value_under_the_pointer_has_none_in_a_gap_and_follows_its_width()
    {
        await using Window window = await OpenAsync("leases");
        // Samples every 10 s for ten minutes, but none in the middle.
        await window.Page.EvaluateAsync("""
            async () => {
              const { chart } = await import('./console/chart.js');
              const points = Array.from({ length: 61 }, (_, i) => [1e12 + i * 1e4, i < 30 ? 7 : 9]).filter((_, i) => i < 20 || i > 40);
              const element = chart('Load', [{ points }], value => `${value} units`);
              Object.assign(element.style, { position: 'fixed', top: 0, left: 0, width: '50vw' });
              document.body.append(element);
            }
            """);
        ILocator chart = window.Page.Locator("body > .chart");
        await Expect(chart.GetByRole(AriaRole.Img)).ToHaveAccessibleNameAsync("Load. lowest 7 units, highest 9 units");
        await Expect(chart.Locator(".legend")).ToHaveTextAsync("9 units");
        await chart.Locator(".u-over").HoverAsync(new() { Position = new() { X = 20, Y = 20 } });
        await Expect(chart.Locator(".legend")).ToHaveTextAsync("7 units");
        await chart.Locator(".u-over").HoverAsync();
        await Expect(chart.Locator(".legend")).ToHaveTextAsync("–");
        await window.Page.SetViewportSizeAsync(800, 800);
        await window.Page.WaitForFunctionAsync("() => document.querySelector('body > .chart canvas').clientWidth < 400");
    }

    private async Task<Window> EditAsync(string key, string value)
    {
        await Store.Kv.PutAsync(key, value);
        Window window = await OpenAsync("keys/" + key);
        await window.Button("Edit").ClickAsync();
        await Expect(window.Field("New value")).ToBeFocusedAsync();
        return window;
    }

    /// <summary>Types shortcuts of the page at the end of the second line, and adds a line after the last.</summary>
    private async Task TypeInAwkwardAsync(Window window)
    {
        foreach (string key in (string[])["ArrowDown", "End", "h", "2", "?", "Control+End", "x", "Enter", "Control+Enter"])
            await window.Page.Keyboard.PressAsync(key);
        await IsStoredAsync("key", "\ufeffone\r\ntwo\0h2?\nthree\rfour\r\nx\r\n");
    }

    private async Task IsStoredAsync(string key, string value)
    {
        await Eventually.TrueAsync("the value is saved", async _ => (await Store.Kv.GetAsync(key))!.Version == 2);
        Assert.Equal(value, Encoding.UTF8.GetString((await Store.Kv.GetAsync(key))!.Value.Span));
    }
}
