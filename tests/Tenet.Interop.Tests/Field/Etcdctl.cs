using System.Text.Json.Nodes;

namespace Tenet.Interop.Tests.Field;

/// <summary>etcdctl as scripts use it: each write logs in with a password. The watch has only its certificate.</summary>
internal sealed class Etcdctl(Site site, FieldCluster cluster) : IFieldProgram
{
    public const string User = "scripts";
    public const string Prefix = "/scripts/";

    /// <summary>The longest TTL that its holder gives up while a keep-alive waits out the request timeout. It leaves an election 6 s.</summary>
    private const string LeaseSeconds = "10";

    private const string Login = $"--user={User}:{FieldCluster.Password}";

    private readonly string[] _tls = cluster.TlsFlags(site.Issue(User, User));
    private ToolWriter? _writer;
    private ToolWatch? _watch;

    public Task StartAsync()
    {
        _watch = new ToolWatch(
            after => site.Start("etcdctl-watch", Binaries.Etcdctl, [$"--endpoints={cluster.Endpoints}", .. _tls, "watch", "--prefix", Prefix, $"--rev={after + 1}", "--write-out=json"]),
            static answer => (answer["Events"]?.AsArray() ?? []).Select(static change => Write.FromJson(change!["kv"]!)));
        _writer = new ToolWriter(site, "etcdctl", PutAsync);
        return WorksAsync();
    }

    public Task WorksAsync() => _writer!.WritesAsync();

    public Task CheckAsync() => Write.CheckAsync(cluster, Prefix, _writer!.Acknowledged, _watch!.Events);

    /// <summary>Holds a lease through one member while something happens, and demands that it is renewed afterwards.</summary>
    public async Task HoldLeaseAsync(FieldMember through, Func<Task> meanwhile)
    {
        string[] flags = [$"--endpoints={through.ClientUrl}", "--dial-timeout=20s", .. _tls, .. site.HasShortTokens ? (string[])[Login] : []];
        string lease = (await cluster.EtcdctlAsync("lease", "grant", LeaseSeconds)).Split(' ')[1];
        RunningProgram holder = site.Start("etcdctl-keep-alive", Binaries.Etcdctl, [.. flags, "lease", "keep-alive", lease]);
        await RenewsAsync();
        await meanwhile();
        await RenewsAsync();
        await holder.KillAsync();

        int Renewals() => holder.Log.Split("keepalived").Length - 1;

        async Task RenewsAsync()
        {
            int before = Renewals();
            await Eventually.TrueAsync("etcdctl renews its lease", _ => Task.FromResult(Renewals() > before || holder.HasExited), Site.WaitMax);
            Assert.False(holder.HasExited, "etcdctl has given up its lease");
        }
    }

    private async Task<Write?> PutAsync(int number)
    {
        string key = $"{Prefix}{number}";
        ToolResult put = await site.Clients.RunAsync(
            Binaries.Etcdctl, [$"--endpoints={cluster.Endpoints}", .. _tls, Login, "--dial-timeout=5s", "put", key, site.LargeValue ?? "value", "--write-out=json"]);
        if (put.ExitCode == 0)
            return new Write(key, (long)JsonNode.Parse(put.Output)!["header"]!["revision"]!);
        site.Note($"etcdctl put: {put.Errors}");
        return null;
    }
}
