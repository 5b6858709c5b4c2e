using Microsoft.Playwright;
using Tenet.Client;
using Tenet.Hosting;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.WebConsole.Tests;

[Collection(BrowserGroup.Name)]
[Trait("Run", "Long")]
public sealed class MillionKeysTests(Browser browser)
{
    [BrowserFact]
    public async Task A_million_keys_are_a_list_that_scrolls()
    {
        await using TenetMember member = await Browser.StartMemberAsync(ConsoleMode.Read);
        await using TenetClient client = member.CreateClient();
        await Parallel.ForAsync(0, 10_000, new ParallelOptions { MaxDegreeOfParallelism = 64 }, async (part, cancellation) =>
        {
            TxnRequest request = new();
            for (int i = part * 100; i < (part + 1) * 100; i++)
                request.Success.Add(new RequestOp { RequestPut = new PutRequest { Key = Google.Protobuf.ByteString.CopyFromUtf8($"/items/{i:0000000}") } });
            await client.Invoker.UnaryAsync(Client.Calls.Methods.KvMethods.Txn, request, new Client.Calls.CallOptions { Timeout = TimeSpan.FromMinutes(1) }, cancellation);
        });
        await using Window window = await browser.OpenAsync(member.Urls[0], "overview");
        await Assertions.Expect(window.Card("Space and writes")).ToContainTextAsync("1,000,000 keys");
        await window.Page.GetByRole(AriaRole.Link, new() { Name = "Keys", Exact = true }).ClickAsync();
        await window.Page.GetByRole(AriaRole.Tree).WaitForAsync();
        await window.SeesAsync("1,000,000 keys");
        await window.Page.EvaluateAsync("performance.clearResourceTimings()");
        await window.Page.GetByLabel("Separator of folders").SelectOptionAsync("Plain list");
        await window.Row("/items/0000003").WaitForAsync();

        // The first keys are shown without loading the others, which would be some 80 MB.
        double loaded = await window.Page.EvaluateAsync<double>("performance.getEntriesByType('resource').reduce((sum, entry) => sum + entry.decodedBodySize, 0)");
        Assert.InRange(loaded, 1, 1_000_000);

        ILocator list = window.Page.GetByRole(AriaRole.Tree);
        await list.HoverAsync();
        await window.Page.Mouse.WheelAsync(0, 2800);
        await window.Row("/items/0000100").WaitForAsync();
        // The scroll bar reaches any key.
        await list.EvaluateAsync("list => { list.scrollTop = (list.scrollHeight - list.clientHeight) / 10; }");
        await window.Row("/items/0100").WaitForAsync();
        // The list corrects its scroll bar shortly after a wheel has stopped. A jump at that very moment counts too.
        await list.EvaluateAsync("""
            list => new Promise(done => {
              const later = window.setTimeout;
              const jumpBefore = (correct, delay) => {
                window.setTimeout = later;
                return later(() => { list.scrollTop = (list.scrollHeight - list.clientHeight) / 2; correct(); done(); }, delay);
              };
              document.addEventListener('scroll', () => { window.setTimeout = jumpBefore; }, { capture: true, once: true });
              list.scrollTop += 100;
            })
            """);
        await window.Row("/items/0500").WaitForAsync();
        await list.FocusAsync();
        await window.Page.Keyboard.PressAsync("End");
        await window.Row("/items/0999999").WaitForAsync();
        await window.PictureAsync("a-million-keys");
    }
}
