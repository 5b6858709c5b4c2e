using System.Text.Json.Nodes;
using Tenet.Interop.Tests.Shipped.Runtime;

namespace Tenet.Interop.Tests.Shipped.Helm;

public sealed class ChartValuesTests
{
    private const string TakeOver = "archive.claim=a,takeOver.peerUrl=http://db-etcd-0.db-etcd-headless.shop.svc.cluster.local:2380";
    private const string WorkloadIdentity = @"serviceAccount.annotations.azure\.workload\.identity/client-id=client";
    private const string Direct = "NO_PROXY=$(KUBERNETES_SERVICE_HOST),.$(DOMAIN),";

    private static readonly string Program = Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".cache/tenet-release/bin/helm");

    [HelmTheory]
    [InlineData("replicas=3", "archive.url=s3://BUCKET/PREFIX")]
    [InlineData("archive.claim=a,archive.url=s3://b/c", "either")]
    [InlineData("archive.claim=a,replicas=4", "replicas")]
    [InlineData("archive.claim=a,replica=5", "replica")]
    [InlineData("archive.claim=a,resources.limits.memory=null", "memory")]
    [InlineData("archive.claim=a,users.root[0].prefix=/,users.root[0].access=read", "root itself")]
    [InlineData("archive.claim=a,users.Shop[0].prefix=/,users.Shop[0].access=read", "Shop")]
    [InlineData("archive.claim=a,users.shop[0].prefix=/,users.shop[0].access=all", "access")]
    [InlineData("archive.claim=a,users.shop[0].prefix=,users.shop[0].access=read", "allKeys: true")]
    [InlineData("archive.claim=a,users.shop[0].access=read", "allKeys: true")]
    [InlineData("archive.claim=a,users.shop[0].prefix=/,users.shop[0].allKeys=true,users.shop[0].access=read", "allKeys: true")]
    [InlineData("archive.claim=a,users.shop[0].allKeys=false,users.shop[0].access=read", "allKeys")]
    [InlineData("archive.enabled=false,restore.enabled=true", "needs the archive")]
    [InlineData("archive.claim=a,restore.snapshot.claim=s,restore.snapshot.file=f", "restore.enabled=true")]
    [InlineData("archive.claim=a,tls.clients=false", "auth.method")]
    [InlineData("archive.claim=a,auth.method=none,users.shop[0].prefix=/,users.shop[0].access=read", "guard nothing")]
    [InlineData("archive.claim=a,takeOver.peerUrl=http://localhost:2380", "move by a snapshot")]
    [InlineData(TakeOver, "tls.peers=false")]
    [InlineData(TakeOver + ",tls.peers=false,auth.method=password", "auth.existingSecret")]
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
    [InlineData("azblob://backups/tenet?account=myaccount&endpoint=https://store:9000")]
    public async Task Every_rendering_is_the_same_and_has_no_Secret(string url)
    {
        string values = $"monitoring.podMonitor=true,archive.credentialsSecret=aws,archive.url={url}";
        string rendered = Host.Succeeded(await RenderAsync(values), [values]);
        Assert.Equal(rendered, Host.Succeeded(await RenderAsync(values, "--is-upgrade"), [values]));
        Assert.DoesNotContain(ShippedFiles.Yaml(rendered), static one => one["kind"].Text() == "Secret");

        JsonNode member = PodOf(rendered)["spec"]!["containers"]![0]!;
        Assert.Equal(url, member["env"].Items().Single(static variable => variable["name"].Text() == "ETCD_BACKUP_URL")["value"].Text());
        Assert.Equal("aws", member["envFrom"]![0]!["secretRef"]!["name"].Text());
    }

    [HelmTheory]
    [InlineData("replicas=7,users.shop[0].prefix=/,users.shop[0].access=read,restore.enabled=true,restore.replaces=cdf8")]
    [InlineData("auth=null,takeOver=null,userId=null,podLabels=null,tls.clients=null,tls.peers=null,restore.snapshot=null,restore.replaces=null")]
    public async Task Neither_the_plan_nor_the_lack_of_newer_values_changes_a_pod(string values) =>
        Assert.Equal(PodOf((await RenderAsync("archive.claim=a")).Output).ToJsonString(), PodOf((await RenderAsync($"archive.claim=a,{values}")).Output).ToJsonString());

    [HelmTheory]
    [InlineData("archive.url=azblob://c?account=myaccount," + WorkloadIdentity, "true")]
    [InlineData("archive.url=azblob://c?account=myaccount", null)]
    [InlineData("archive.claim=a," + WorkloadIdentity, null)]
    public async Task Pods_ask_for_the_workload_identity_that_their_archive_needs(string values, string? label) =>
        Assert.Equal(label, (string?)PodOf(Host.Succeeded(await RenderAsync(values), [values]))["metadata"]!["labels"]!["azure.workload.identity/use"]);

    [HelmTheory]
    [InlineData("archive.claim=a,userId=auto")]
    public async Task The_platform_can_choose_the_user(string values) => Assert.DoesNotMatch("runAsUser:|fsGroup:", Host.Succeeded(await RenderAsync(values), [values]));

    [HelmTheory]
    [InlineData("extraEnv[0].name=TZ,extraEnv[0].value=UTC", "TZ=UTC")]
    [InlineData("archive.credentialsSecret=aws", Direct + "$(NO_PROXY),$(no_proxy)")]
    [InlineData("extraEnv[0].name=https_proxy,extraEnv[0].value=proxy", "https_proxy=proxy " + Direct + "$(NO_PROXY),$(no_proxy)")]
    [InlineData("extraEnv[0].name=NO_PROXY,extraEnv[0].value=store", "GIVEN_NO_PROXY=store " + Direct + "$(GIVEN_NO_PROXY),$(no_proxy)")]
    public async Task The_API_server_and_the_members_are_kept_out_of_a_web_proxy(string values, string last)
    {
        JsonNode member = PodOf(Host.Succeeded(await RenderAsync($"archive.url=s3://b/c,{values}"), [values]))["spec"]!["containers"]![0]!;
        Assert.EndsWith($" {last}", string.Join(' ', member["env"].Items().Select(static variable => $"{variable["name"].Text()}={variable["value"].Text()}")));
    }

    [HelmTheory]
    [InlineData("allKeys=true", "")]
    [InlineData("prefix=/shop/", "/shop/")]
    public async Task A_permission_reaches_the_plan_as_a_prefix(string keys, string prefix)
    {
        string values = $"archive.claim=a,users.shop[0].{keys},users.shop[0].access=read";
        JsonNode map = ShippedFiles.Yaml(Host.Succeeded(await RenderAsync(values), [values])).Single(static one => one["kind"].Text() == "ConfigMap");
        Assert.Equal($$"""[{"access":"read","prefix":"{{prefix}}"}]""", JsonNode.Parse(map["data"]!["plan"].Text())!["users"]![1]!["permissions"]!.ToJsonString());
    }

    private static JsonNode PodOf(string rendered) => ShippedFiles.Yaml(rendered).Single(static one => one["kind"].Text() == "StatefulSet")["spec"]!["template"]!;

    private static Task<ToolResult> RenderAsync(string values, params string[] flags) =>
        Tool.RunAsync(Program, ["template", "tenet", ShippedFiles.PathOf("packaging/helm/tenet"), "--namespace=shop", "--set", values, .. flags]);

    [AttributeUsage(AttributeTargets.Method)]
    private sealed class HelmTheoryAttribute : TheoryAttribute
    {
        public HelmTheoryAttribute() => Skip = File.Exists(Program) ? null : "needs helm: run eng/get-release-tools.sh";
    }
}
