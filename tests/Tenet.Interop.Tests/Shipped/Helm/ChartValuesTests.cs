using System.Text.Json.Nodes;
using Tenet.Interop.Tests.Processes;
using Tenet.Interop.Tests.Shipped.Runtime;

namespace Tenet.Interop.Tests.Shipped.Helm;

public sealed class ChartValuesTests
{
    private static readonly string Program = Path.Combine(ChartSite.HelmDirectory, "helm");

    [HelmTheory]
    [InlineData("replicas=3", "archive.url=s3://BUCKET/PREFIX")]
    [InlineData("archive.claim=a,archive.url=s3://b/c", "either")]
    [InlineData("archive.claim=a,replicas=4", "replicas")]
    [InlineData("archive.claim=a,replica=5", "replica")]
    [InlineData("archive.claim=a,resources.limits.memory=null", "memory")]
    [InlineData("archive.claim=a,users.root[0].prefix=/,users.root[0].access=read", "root itself")]
    [InlineData("archive.claim=a,users.Shop[0].prefix=/,users.Shop[0].access=read", "Shop")]
    [InlineData("archive.claim=a,users.shop[0].prefix=/,users.shop[0].access=all", "access")]
    [InlineData("archive.claim=a,restore.enabled=true", "needs the key")]
    [InlineData("archive.enabled=false,restore.enabled=true", "needs the archive")]
    [InlineData("archive.claim=a,tls.generate=false", "archive.keySecret")]
    [InlineData("archive.claim=a,archive.keySecret=k,restore.enabled=true,restore.time=yesterday", "time")]
    [InlineData("archive.claim=a,archive.keySecret=k,restore.enabled=true,restore.time=cdf818194e3a8c32-r4700-e48", "time")]
    [InlineData("archive.claim=a,extraArgs[0]=--backup-retention=1h", "under `archive`")]
    public async Task Values_that_cannot_work_are_refused(string values, string message)
    {
        ToolResult rendered = await RenderAsync(values);
        Assert.NotEqual(0, rendered.ExitCode);
        Assert.Contains(message, rendered.Errors);
    }

    [HelmTheory]
    [InlineData("cdf818194e3a8c32-r4700-e4812-20261224T174107.123Z")]
    [InlineData("cdf818194e3a8c32-r4700-untimed")]
    public async Task A_restore_takes_a_point(string point) =>
        Assert.Contains(point, (await RenderAsync($"archive.claim=a,archive.keySecret=k,restore.enabled=true,restore.time={point}")).Output);

    /// <summary>Argo CD renders a chart again and again, and applies what differs.</summary>
    [HelmTheory]
    [InlineData("s3://bucket/tenet?endpoint=https://store:9000")]
    public async Task With_Secrets_of_ones_own_every_rendering_is_the_same(string url)
    {
        string values = $"tls.generate=false,monitoring.podMonitor=true,archive.keySecret=key,archive.credentialsSecret=aws,archive.url={url}";
        string rendered = Host.Succeeded(await RenderAsync(values), [values]);
        Assert.Equal(rendered, Host.Succeeded(await RenderAsync(values), [values]));

        JsonNode set = ShippedFiles.Yaml(rendered).Single(static one => one["kind"].Text() == "StatefulSet");
        JsonNode member = set["spec"]!["template"]!["spec"]!["containers"]![0]!;
        Assert.Equal(url, member["env"].Items().Single(static variable => variable["name"].Text() == "ETCD_BACKUP_URL")["value"].Text());
        Assert.Equal("aws", member["envFrom"]![0]!["secretRef"]!["name"].Text());
    }

    private static Task<ToolResult> RenderAsync(string values) => Tool.RunAsync(Program, ["template", "tenet", ShippedFiles.PathOf("packaging/helm/tenet"), "--set", values]);

    [AttributeUsage(AttributeTargets.Method)]
    private sealed class HelmTheoryAttribute : TheoryAttribute
    {
        public HelmTheoryAttribute() => Skip = File.Exists(Program) ? null : "needs helm: run eng/get-release-tools.sh";
    }
}
