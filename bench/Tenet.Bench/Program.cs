using Tenet.Bench;
using Tenet.Bench.Cluster;
using Tenet.Bench.Kubernetes;
using Tenet.Bench.Overload;

if (BenchOptions.Parse(args) is not { Help: false } options)
{
    Console.Error.WriteLine(BenchOptions.Usage);
    return args.Contains("--help") ? 0 : 2;
}

string etcdHome = Environment.GetEnvironmentVariable("TENET_ETCD_DIR") is { Length: > 0 } given
    ? given
    : Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".cache", "tenet-etcd");
ServerProgram[] programs =
[
    new("etcd 3.5.30", new(Path.Combine(etcdHome, "sid", "etcd")), new(Path.Combine(etcdHome, "sid", "etcdctl"))),
    new("tenet", new(options.Tenet), new(options.TenetCtl)),
];
ServerProgram[] wanted = [.. programs.Where(program => options.WantsServer(program.Name))];
ResultTable table = new([.. programs.Select(program => program.Name)]);
if (options.WantsGroup("kubernetes"))
    await new KubernetesBench(options, wanted, table).RunAsync();
if (options.WantsGroup("single"))
{
    foreach (ServerProgram program in wanted)
        await new SingleBench(options, program, table).RunAsync();
}

if (options.WantsGroup("cluster"))
    await new ClusterBench(options, wanted, table).RunAsync();
if (options.WantsGroup("restart"))
{
    foreach (ServerProgram program in wanted)
        await new RestartBench(options, program, table).RunAsync();
}

if (options.WantsGroup("defrag"))
{
    foreach (ServerProgram program in wanted)
        await new DefragmentationBench(options, program, table).RunAsync();
}

if (options.WantsGroup("size"))
{
    foreach (ServerProgram program in wanted)
        await new SizeBench(options, program, table).RunAsync();
}

if (options.WantsGroup("logins"))
{
    foreach (ServerProgram program in wanted)
        await new LoginBench(options, program, table).RunAsync();
}

if (options.WantsGroup("client"))
    Console.WriteLine(await new ClientBench(options, programs[1]).RunAsync());
else if (options.WantsGroup("archive"))
    Console.WriteLine(await new ArchiveBench(options, programs[1], programs[0]).RunAsync());
else if (options.WantsGroup("overload"))
    Console.WriteLine(await new OverloadBench(options, wanted).RunAsync());
else
    Console.WriteLine(table.Render());
return 0;
