using Tenet.Bench;
using Tenet.Bench.Capacity;
using Tenet.Bench.Cluster;
using Tenet.Bench.Fleet;
using Tenet.Bench.Kubernetes;
using Tenet.Bench.Large;
using Tenet.Bench.Latency;
using Tenet.Bench.Overload;
using Tenet.Bench.Pages;

if (args is [Headline.Marker])
{
    Headline.Write();
    return 0;
}

if (args is ["all", .. var places])
    return AllTables.Run(places);

if (args is [CloudDevice.Verb, string disk])
{
    CloudDevice.Serve(disk);
    return 0;
}

if (BenchOptions.Parse(args) is not { Help: false } options)
{
    Console.Error.WriteLine(BenchOptions.Usage);
    return args.Contains("--help") ? 0 : 2;
}

Executable etcdServer = new(EtcdPrograms.New("etcd"));
string etcdName = etcdServer.Exists ? $"etcd {etcdServer.VersionField("etcd Version")}" : "etcd";
ServerProgram etcd = new(etcdName, etcdServer, new(EtcdPrograms.New("etcdctl")), new(EtcdPrograms.New("etcdutl")));
ServerProgram tenet = new(ServerProgram.TenetName, new(options.Tenet), new(options.TenetCtl), new(options.TenetUtl));
ServerProgram[] wanted = [.. ((ServerProgram[])[etcd, tenet]).Where(program => options.WantsServer(program.Name))];
ServerProgram[] needed = options.Groups switch
{
    [string only] when BenchOptions.IsTenetAlone(only) => [tenet],
    ["cold"] => [etcd, tenet],
    _ => wanted,
};
if (needed.FirstOrDefault(static program => !program.Server.Exists) is { } missing)
{
    Console.Error.WriteLine($"bench: {missing.Server.Path} is missing; run ./dev {(missing == etcd ? "etcd" : "publish")}");
    return 2;
}

foreach (string group in options.Groups)
{
    PageWriter? writer = PageWriter.For(group, options, etcd, tenet);
    Report report = await RunAsync(group, new ResultTable([etcd.Name, tenet.Name]));
    Console.WriteLine(report.Text);
    writer?.Write(report);
}

return 0;

Task<Report> RunAsync(string group, ResultTable table) => group switch
{
    "footprint" => InTurnAsync(table, program => new FootprintBench(options, program, table).RunAsync()),
    "single" => InTurnAsync(table, program => new SingleBench(options, program, table).RunAsync()),
    "restart" => InTurnAsync(table, program => new RestartBench(options, program, table).RunAsync()),
    "defrag" => InTurnAsync(table, program => new DefragmentationBench(options, program, table).RunAsync()),
    "logins" => InTurnAsync(table, program => new LoginBench(options, program, table).RunAsync()),
    "size" => SizeBench.RunAsync(options, wanted, table),
    "cold" => new ColdBench(options, tenet, etcd, table).RunAsync(),
    "keys" => new KeysBench(options, tenet).RunAsync(),
    "quiet" => new QuietBench(options, wanted, table).RunAsync(),
    "cluster" => new ClusterBench(options, wanted, table).RunAsync(),
    "failover" => new FailoverBench(options, wanted, table).RunAsync(),
    "latency" => new LatencyBench(options, wanted, table).RunAsync(),
    "kubernetes" => new KubernetesBench(options, wanted, table).RunAsync(),
    "large" => LargeBench.RunAsync(options, etcd, tenet, wanted),
    "fleet" => new FleetBench(options, wanted, table).RunAsync(),
    "rotation" => new RotationBench(options, tenet, table).RunAsync(),
    "audit" => new AuditBench(options, tenet, table).RunAsync(),
    "client" => new ClientBench(options, tenet).RunAsync(),
    "archive" => new ArchiveBench(options, tenet, etcd).RunAsync(),
    "history" => new HistoryBench(options, tenet).RunAsync(),
    "overload" => new OverloadBench(options, wanted).RunAsync(),
    _ => throw new ArgumentOutOfRangeException(nameof(group), group, "there is no such benchmark"),
};

async Task<Report> InTurnAsync(ResultTable table, Func<ServerProgram, Task> measure)
{
    foreach (ServerProgram program in wanted)
        await measure(program);
    return table.ToReport();
}
