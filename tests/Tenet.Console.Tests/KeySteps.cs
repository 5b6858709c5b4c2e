using System.Text;
using Google.Protobuf;
using Microsoft.Playwright;
using Tenet.Client;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.WebConsole.Tests;

/// <summary>Steps that the tests of the section Keys share.</summary>
internal static class KeySteps
{
    public static ILocator Dialog(this Window window) => window.Page.GetByRole(AriaRole.Dialog);

    /// <summary>A button of the open dialog.</summary>
    public static ILocator InDialog(this Window window, string name) => window.Dialog().GetByRole(AriaRole.Button, new() { Name = name, Exact = true });

    /// <summary>Follows a link within the page.</summary>
    public static Task GoToAsync(this Window window, string place) => window.Page.EvaluateAsync("place => { location.hash = place; }", place);

    /// <summary>Waits until a preview or an account has exactly these counts.</summary>
    public static Task CountsAsync(this Window window, string counts) => Assertions.Expect(window.Page.Locator(".plan-counts")).ToHaveTextAsync(counts);

    /// <summary>Waits for the preview, types the number of keys if one is given, presses the button, and waits until all is written.</summary>
    public static async Task AcceptAsync(this Window window, string counts, string button, int typed = 0)
    {
        await window.CountsAsync(counts);
        if (typed > 0)
            await window.Page.GetByLabel($"Type {typed} to go on").FillAsync($"{typed}");
        await window.InDialog(button).ClickAsync();
        await Assertions.Expect(window.Dialog()).ToHaveCountAsync(0, new() { Timeout = 120_000 });
    }

    public static async Task OpenDeletionAsync(this Window window, string prefix)
    {
        await window.ChooseAsync("More", "Delete keys…");
        await window.Field("Keys that begin with").FillAsync(prefix);
    }

    public static async Task OpenRollbackAsync(this Window window, string prefix, string when)
    {
        await window.ChooseAsync("More", "Roll back…");
        await window.Field("Keys that begin with").FillAsync(prefix);
        await window.Field("Back to").FillAsync(when);
    }

    public static Task PickFileAsync(this Window window, string name, byte[] bytes) =>
        window.Page.Locator("input[type=file]").SetInputFilesAsync(new FilePayload { Name = name, MimeType = "text/plain", Buffer = bytes });

    public static Task PickFileAsync(this Window window, string text) => window.PickFileAsync("keys.yaml", Encoding.UTF8.GetBytes(text));

    /// <summary>Writes many keys. Each has its number as its value.</summary>
    public static async Task PutAllAsync(this TenetClient client, int count, Func<int, string> keyOf)
    {
        foreach (int[] part in Enumerable.Range(0, count).Chunk(100))
        {
            TxnRequest request = new();
            foreach (int i in part)
                request.Success.Add(new RequestOp { RequestPut = new PutRequest { Key = ByteString.CopyFromUtf8(keyOf(i)), Value = ByteString.CopyFromUtf8($"{i}") } });
            await client.Invoker.UnaryAsync(Client.Calls.Methods.KvMethods.Txn, request, new Client.Calls.CallOptions());
        }
    }

    /// <summary>All keys as "key=value", with one character for each byte, and with the lease if there is one.</summary>
    public static async Task<string[]> ContentAsync(this TenetClient client) =>
        [.. (await client.Kv.RangeAsync(KeyRange.All)).Items.Select(item =>
            $"{Encoding.Latin1.GetString(item.Key.Span)}={Encoding.Latin1.GetString(item.Value.Span)}{(item.LeaseId == 0 ? "" : $" lease {item.LeaseId}")}")];

    /// <summary>Checks all keys, as <see cref="ContentAsync"/> gives them.</summary>
    public static async Task HoldsAsync(this TenetClient client, params string[] content) => Assert.Equal(content, await client.ContentAsync(), StringComparer.Ordinal);

    public static async Task<long> RevisionAsync(this TenetClient client) => (await client.Kv.RangeAsync(KeyRange.Single("none"))).Revision;

    /// <summary>A time after all writes so far, and before all later ones. A member knows times to the second.</summary>
    public static async Task<string> TimeBetweenWritesAsync()
    {
        DateTimeOffset time = DateTimeOffset.FromUnixTimeSeconds(DateTimeOffset.UtcNow.ToUnixTimeSeconds() + 2);
        await Eventually.TrueAsync("that second is over", () => DateTimeOffset.UtcNow > time.AddSeconds(1));
        return time.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", System.Globalization.CultureInfo.InvariantCulture);
    }
}
