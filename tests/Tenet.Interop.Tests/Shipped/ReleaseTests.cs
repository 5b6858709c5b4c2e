using System.Text.Json.Nodes;
using Tenet.Interop.Tests.Processes;
using Tenet.Interop.Tests.Shipped.Runtime;

namespace Tenet.Interop.Tests.Shipped;

[Collection(Images.Collection)]
public sealed class ReleaseTests(Images images)
{
    [ShippedFact]
    [Trait("Run", "Long")]
    public async Task The_checksums_cover_every_file()
    {
        Release release = await images.ReleaseAsync();
        string[] checkedFiles = (await Host.RunAsync("env", "--chdir", release.Directory, "sha256sum", "--check", "SHA256SUMS")).Split('\n');
        Assert.All(Directory.GetFiles(release.Directory).Select(Path.GetFileName).Except(["SHA256SUMS"]), file => Assert.Contains($"{file}: OK", checkedFiles));
    }

    [ShippedFact]
    [Trait("Run", "Long")]
    public async Task Every_archive_and_image_names_the_libraries_in_it_with_their_licences()
    {
        Release release = await images.ReleaseAsync();
        List<(string Notices, string Bill)> found = [];
        foreach (string archive in Directory.GetFiles(release.Directory, "*64.tar.gz"))
            found.Add((await ReadAsync(archive, "THIRD-PARTY-NOTICES.txt"), await ReadAsync(archive, "sbom.cdx.json")));
        foreach (string name in (string[])["tenet:local", "tenet/etcd:3.7.1"])
        {
            string folder = Path.Combine((await images.GetAsync(name)).Root, "usr/share/tenet");
            found.Add((await File.ReadAllTextAsync($"{folder}/THIRD-PARTY-NOTICES.txt"), await File.ReadAllTextAsync($"{folder}/sbom.cdx.json")));
        }

        Assert.InRange(found.Count, 3, 6);
        foreach ((string notices, string bill) in found)
        {
            JsonNode[] components = JsonNode.Parse(bill)!["components"].Items();
            Assert.All(components, component => Assert.Contains($"{component["name"]} {component["version"]} ({component["licenses"]![0]!["expression"]})", notices));
            foreach (string name in (string[])["AWSSDK.S3", "Google.Protobuf", "Microsoft.NETCore.App.Runtime.", "Microsoft.AspNetCore.App.Runtime.", "YamlDotNet", "uplot"])
                Assert.Contains(components, component => component["name"].Text().StartsWith(name, StringComparison.Ordinal));
            Assert.Contains("Redistributions in binary form", notices);
        }

        static Task<string> ReadAsync(string archive, string file) => Host.RunAsync("tar", "-xzOf", archive, "--wildcards", $"*/{file}");
    }

    [ShippedFact]
    [Trait("Run", "Long")]
    public async Task The_README_of_an_archive_has_no_link_into_a_checkout() =>
        Assert.DoesNotMatch(@"\]\((?!https?://|#)", await File.ReadAllTextAsync(Path.Combine((await images.ReleaseAsync()).Files, "README.md")));

    [Fact]
    public async Task A_directory_with_other_files_is_not_replaced_by_a_release()
    {
        using Scratch scratch = new();
        await File.WriteAllTextAsync(scratch["mine"], "");
        ToolResult refused = await Tool.RunAsync(ShippedFiles.PathOf("packaging/release.sh"), ["-o", scratch.Path]);
        Assert.Contains("is no release", refused.Errors);
        Assert.True(File.Exists(scratch["mine"]));
    }
}
