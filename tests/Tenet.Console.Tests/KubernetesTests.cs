using System.Text;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Tenet.WebConsole.Tests;

/// <summary>Values that kube-apiserver wrote, on the screen.</summary>
[Collection(BrowserGroup.Name)]
public sealed class KubernetesTests(Browser browser) : MemberTestBase(browser)
{
    /// <summary>The beginning of the sample's password: as text, in base64 and in hex.</summary>
    private const string Traces = "correct-h|Y29ycmVjd|63 +6f +72 +72";

    [BrowserTheory]
    [InlineData("Secret-db.pb")]
    [InlineData("Secret-db.json")]
    public async Task A_Secret_is_in_no_form_until_it_is_asked_for(string file)
    {
        await Store.Kv.PutAsync("db", Sample(file));
        await Store.Kv.PutAsync("other", "plain");
        await using Window window = await OpenAsync("keys/db");
        await Expect(window.Field("Value")).ToContainTextAsync("password: \"***\"");
        foreach (ILocator form in await window.Field("Form of the value").GetByRole(AriaRole.Radio).AllAsync())
        {
            await form.ClickAsync();
            await Expect(window.Field("Value")).ToContainTextAsync("***");
            Assert.DoesNotMatch(Traces, await window.Page.ContentAsync());
        }

        await window.Button("Show secret").ClickAsync();
        await Expect(window.Field("Value")).ToContainTextAsync("00000010");
        await window.Page.GetByRole(AriaRole.Radio, new() { Name = "Decoded" }).ClickAsync();
        await Expect(window.Field("Value")).ToContainTextAsync("password: correct-horse-battery");

        await window.Row("other").ClickAsync();
        await Expect(window.Field("Value")).ToHaveTextAsync("plain");
        await window.Row("db").ClickAsync();
        await Expect(window.Field("Value")).ToContainTextAsync("password: \"***\"");
    }

    [BrowserFact]
    [Trait("Run", "Long")]
    public async Task History_and_Live_say_that_a_Secret_has_changed_and_not_how()
    {
        string before = Encoding.UTF8.GetString(Sample("Secret-db.json"));
        await Store.Kv.PutAsync("db", before);
        await using Window window = await OpenAsync("live");
        Task watching = window.Page.GetByText("Secret shop/db").First.WaitForAsync();
        // Live shows only what is written after its watch has begun.
        await Eventually.TrueAsync("Live shows the Secret", async _ =>
        {
            await Store.Kv.PutAsync("db", before);
            return watching.IsCompleted;
        });
        await watching;
        Assert.DoesNotMatch(Traces, await window.Page.ContentAsync());

        await Store.Kv.PutAsync("db", before.Replace("/wD+AQ==\"}", "AAAA\"}", StringComparison.Ordinal));
        await window.Page.GotoAsync(Member.Urls[0] + "/#keys/db");
        await window.Page.GetByRole(AriaRole.Tab, new() { Name = "History" }).ClickAsync();
        await Expect(window.Field("Differences")).ToContainTextAsync("seed: \"*** (after)\"");
        Assert.DoesNotMatch(Traces, await window.Page.ContentAsync());
        await window.Button("Show secret").ClickAsync();
        await Expect(window.Field("Differences")).ToContainTextAsync("seed: AAAA");
    }

    [BrowserFact]
    [Trait("Run", "Long")]
    public async Task The_page_says_when_a_value_is_encrypted_or_damaged_and_when_the_names_of_fields_are_missing()
    {
        await Store.Kv.PutAsync("encrypted", (byte[])[.. "k8s:enc:aescbc:v1:key1:"u8, 0xff, 0x80, 0x01]);
        await Store.Kv.PutAsync("damaged", Encoding.Latin1.GetBytes(Encoding.Latin1.GetString(Sample("StatefulSet-pg.pb")).Replace("*\vpg-headless", "*\x7fpg-headless", StringComparison.Ordinal)));
        await Store.Kv.PutAsync("whole", Sample("StatefulSet-pg.pb"));
        await using Window window = await OpenAsync("keys/encrypted");
        await window.SeesAsync("Kubernetes has encrypted this value (aescbc, key \"key1\")");

        await window.Page.RouteAsync("**/kubernetes-fields.json", static route => route.AbortAsync());
        await window.Row("whole").ClickAsync();
        await window.SeesAsync("The names of Kubernetes' fields could not be loaded");
        await window.Page.UnrouteAllAsync();

        await window.Row("damaged").ClickAsync();
        await window.SeesAsync("so these are its bytes. It ends in the middle of a field.");
        await window.Row("whole").ClickAsync();
        await Expect(window.Field("Value")).ToContainTextAsync("serviceName: pg-headless");
    }

    private static byte[] Sample(string name) => File.ReadAllBytes(Path.Combine(SourceTree.Root, "tests", "Tenet.Console.Tests", "Kubernetes", name));
}
