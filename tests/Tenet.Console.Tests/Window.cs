using System.Collections.Concurrent;
using Microsoft.Playwright;

namespace Tenet.WebConsole.Tests;

/// <summary>A window with the console. When it closes, nothing must have gone wrong in the page, and nothing must have been asked of another host.</summary>
public sealed class Window : IAsyncDisposable
{
    private readonly ConcurrentQueue<string> _problems = new();

    public Window(IPage page, Uri member)
    {
        Page = page;
        page.SetDefaultTimeout(30_000);
        page.PageError += (_, error) => _problems.Enqueue(error);
        page.Dialog += (_, dialog) =>
        {
            _problems.Enqueue("a script of a value ran: " + dialog.Message);
            _ = dialog.DismissAsync();
        };
        page.Console += (_, message) =>
        {
            // The browser reports refusals, which the tests look at themselves.
            if (message.Type == "error" && !message.Text.StartsWith("Failed to load resource", StringComparison.Ordinal))
                _problems.Enqueue($"{message.Text} at {message.Location}");
        };
        page.Request += (_, request) =>
        {
            Uri asked = new(request.Url);
            if (asked.Scheme != "blob" && asked.Authority != member.Authority)
                _problems.Enqueue("asked of another host: " + request.Url);
        };
    }

    public IPage Page { get; }

    /// <summary>A row of a list by what stands in it.</summary>
    public ILocator Row(string text) => Page.GetByRole(AriaRole.Treeitem).Filter(new() { HasText = text }).First;

    /// <summary>A row of a table by what stands in it.</summary>
    public ILocator TableRow(string text) => Page.GetByRole(AriaRole.Row).Filter(new() { HasText = text }).First;

    /// <summary>A part of the overview by its title.</summary>
    public ILocator Card(string title) => Page.GetByRole(AriaRole.Region, new() { Name = title, Exact = true });

    public ILocator Button(string name) => Page.GetByRole(AriaRole.Button, new() { Name = name, Exact = true });

    public ILocator Field(string label) => Page.GetByLabel(label, new() { Exact = true });

    /// <summary>Waits until a text is visible.</summary>
    public Task SeesAsync(string text) => Assertions.Expect(Page.GetByText(text).First).ToBeVisibleAsync();

    /// <summary>Chooses an item of the menu of a button.</summary>
    public async Task ChooseAsync(string menu, string item)
    {
        await Button(menu).ClickAsync();
        await Page.GetByRole(AriaRole.Menuitem, new() { Name = item }).Locator("visible=true").ClickAsync();
    }

    /// <summary>Closes a notice. Notices go only at a click after their first seconds, so those of a fast test pile up over the button that it wants next.</summary>
    public Task CloseNoticeAsync(string text) => Page.Locator(".toast", new() { HasText = text }).GetByRole(AriaRole.Button, new() { Name = "Close" }).ClickAsync();

    public async Task SignInAsync(string name, string password)
    {
        ILocator dialog = Page.GetByRole(AriaRole.Dialog);
        await dialog.GetByLabel("User").FillAsync(name);
        await dialog.GetByLabel("Password").FillAsync(password);
        await dialog.GetByRole(AriaRole.Button, new() { Name = "Sign in" }).ClickAsync();
    }

    /// <summary>What the page has loaded so far, as it came over the network.</summary>
    public Task<int> BytesReceivedAsync() =>
        Page.EvaluateAsync<int>("['navigation', 'resource'].flatMap(type => performance.getEntriesByType(type)).reduce((sum, one) => sum + one.transferSize, 0)");

    /// <summary>Saves a picture of the window in artifacts/screenshots.</summary>
    public Task PictureAsync(string name) => Page.ScreenshotAsync(new() { Path = Path.Combine(SourceTree.Root, "artifacts", "screenshots", name + ".png") });

    public async ValueTask DisposeAsync()
    {
        await Page.Context.CloseAsync();
        Assert.True(_problems.IsEmpty, string.Join('\n', _problems));
    }
}
