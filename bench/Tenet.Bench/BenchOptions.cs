using System.Globalization;
using Tenet.Bench.Overload;

namespace Tenet.Bench;

/// <summary>The durations and sizes of a benchmark run.</summary>
internal sealed record Scale(
    TimeSpan WarmUp, TimeSpan Measured, TimeSpan Rest, TimeSpan Idle, int Starts, int Keys, int LargeKeys, int Repetitions, int Rounds, bool Quick);

/// <summary>What the command line asks for.</summary>
internal sealed class BenchOptions
{
    public const string Usage = """
        usage: ./dev bench [NAME] [options]

          footprint        the sizes of the programs, a start, an idle member, a get on the command line; under a minute
          latency          puts and gets at 200/s on volumes like a cloud's, beside their floor; run it as root; --members 1 or 3, --value-bytes 2000 or 15000
          kubernetes       the load of a Kubernetes API server with TLS, on three members and on one; its options are at the end
          large            objects of 15 KB and bulk work, beside etcd and the floor of each figure; its options are at the end
          fleet            thousands of agents, each with a TLS connection, a lease, a key and a watch; its options are at the end
          rotation         a change of CA on three members of Tenet under that load; it fails if a call does
          audit            that load on three members with an audit log beside three without; --only 200, 1000 or full
          single, cluster  one server alone, or three members; footprint and these two unless told
          failover         three members: the slowest put while the leader is killed, calls with a delay between members, puts with an ID
          restart          one server: 3,000,000 keys are stored, it is killed and started again
          defrag           one server: a large database is defragmented while puts come in
          size             one server with a database of --megabytes: what takes longer the larger it is
          cold             a start and a small compaction with --objects of 2 KB (default 400000), on a slow disk with an empty page cache; run it as root
          keys             Tenet with --keys (default 10000000) and --limit MiB (default 2048): memory, updates, a restart, a snapshot from the leader
          quiet            one server: the bytes written for five updates a second, during --seconds (default 50)
          logins           one server: wrong logins come in while a user puts
          archive          three members with a continuous archive beside three without: puts at an even pace, then a restore
          history          tenetctl history among --changes puts (default 1000000) on a member with --limit MiB (default 512); the cost of authors
          client           Tenet.Client beside dotnet-etcd: puts and gets of one client, and what each takes of processors and memory in the client
          overload         ten loads that end or stall a server, beside a second client; its options are at the end
          all              every table of docs/reference/benchmarks.md, in about two hours; run it as root. It takes only the last four options
          chart            measures nothing, and makes the chart and the headline tables again from those tables

          --quick          short runs and a tenth of the keys: about three minutes for single and cluster
          --only A,B       some of the scenarios; footprint: size, start, idle, ctl, large; single: put, get, range, latency, watch, lease, delay;
                           cluster: idle, put, get, pause, failover; size: join, defrag; cold: start, compact, rebuild; keys: update, restart, snapshot;
                           failover: kill, delay, put; latency: ext4, xfs
          --servers A      etcd or tenet alone
          --seconds N      how long each scenario is measured (default 8)
          --keys N         how many keys are stored before the restart (default 3000000)
          --repetitions N  how often the cluster scenarios are run, each time with new members; medians are shown (default 3)
          --megabytes N    how large that database is (default 2048); size takes several: A,B
          --rate N         how many puts a second the clusters of the archive scenario take (default 2000)
          --rounds N       how many leaders are killed in all (default 20)
          --keep           cold leaves its data, and the next run uses it
          --tenet FILE     the program that is measured: a native one, or tenet.dll (default artifacts/publish/tenet/tenet)
          --tenetctl FILE  the same for its command line (default artifacts/publish/tenetctl/tenetctl; left out if there is none)
          --tenetutl FILE  the same for its tool for files (default artifacts/publish/tenetutl/tenetutl)
          --directory DIR  where the data directories are made (default artifacts/bench): the disk that is measured

        A run of the native programs writes its table into the manual, if its options are exactly those in the table's marker there. The last five
        options do not count. Any other run only prints its table. See docs/performance.md.

        How to read the table: one row for each figure, with the ratio of Tenet's to etcd's, and the ratio that is wanted. Loads are 16 connections
        with 32 calls in flight on each and values of 256 bytes. "The first 100,000" calls go to a server that was just started, later ones to the same
        server after a warm-up. The driver shares the processors with the servers, so a rate depends on what else the machine does; processor time,
        that of all threads of all members divided by the calls, does so much less. Each load's line on the way also tells the driver's own.

        kubernetes takes --servers, --tenet, --directory, and:

          --members A,B    1, 3 or both (default 1,3)
          --only A,B       some of the loads: 200 and 1000 (updates a second), full (no fixed rate), large (Tenet alone, with few objects and with many),
                           quotas and upkeep (Tenet alone, with and without them)
          --objects N      how many objects are many (default 400000)
          --seconds N      how long each load is measured (default 30)

        large takes --tenet, --tenetctl, --directory, --repetitions, --quick (one repetition with less data), and:

          --servers A,B    some of etcd, tenet and floor
          --only A,B       some of the parts: updates (with memory and compaction), paced (2 KB at 200/s), list, stream, get, snapshot,
                           questions (three narrow calls among --keys, default 1000000, and among a tenth), deleted (a compaction of --keys, default 500000).
                           The others run only when named: join (a new member), keys-only, upkeep (a compaction and a defragmentation of --keys,
                           default 100000, without clients), start (--keys, default 10000000; takes --keep) and huge (Tenet alone with --megabytes,
                           default 30000, and with a tenth). The last two give Tenet --limit MiB (default 2048)
          --members A,B    1, 3 or both for the updates (default 1,3)
          --objects N      how many objects a snapshot has, at least 20000 (default 60000)
          --seconds N      how long updates are measured at least (default 8). Reads take an eighth of it

        fleet takes --servers, --tenet, --directory, and:

          --only A,B       some of the scenarios: steady (10,000 agents, 64 at a time, in 1 GiB), crowd (3,000 at once), restart (3,000 on three members,
                           and a follower is killed), excess (Tenet alone: twice the agents that fit in 256 and in 512 MiB)
          --agents N       how many agents come instead; ulimit -n must be higher
          --limit N        Tenet's --memory-limit in MiB instead; 0 for none
          --seconds N      how long the excess lasts (default 35, which is longer than a lease)

        overload takes --servers, --tenet, --directory, and:

          --members A,B    1, 3 or both (default 1,3). The load and the second client call the leader
          --only A,B       some of the loads: pages, ranges, unread, watchers, streams, txn, txn-put, writers, delete, leases
          --keys N         how many keys are stored (default 300000). "Full" ranges and the delete cover 300 MB of them at most
          --value-bytes N  how large a value is, from 200 to 30000 (default 1000)
          --leases N       how many leases expire at once (default 100000)
          --limit N        Tenet's --memory-limit in MiB; 0 for none (default 512). etcd has none, and is stopped at 2 GiB
          --heap-limit     for a Tenet without that flag: limit its heap to three quarters of --limit, as .NET does in a container
          --seconds N      when a load that has not finished is given up (default 60)

        Each load meets members that were just started. Memory is the peak of the worst member, without mapped files. The second client puts, gets and
        renews a lease of 5 s every 50 ms, and gives a call up after 10 s. "Whole answers" counts the calls of the load whose answers are read promptly.
        """;

    private readonly Dictionary<string, string> _values = new(StringComparer.Ordinal);
    private string? _group;

    public Scale Scale => new(
        WarmUp: TimeSpan.FromSeconds(Quick ? 1.5 : 4),
        Measured: TimeSpan.FromSeconds(Number("seconds", Quick ? 2 : 8)),
        Rest: TimeSpan.FromSeconds(Quick ? 2 : 5),
        Idle: TimeSpan.FromSeconds(Quick ? 5 : 10),
        Starts: Quick ? 3 : 9,
        Keys: 10_000,
        LargeKeys: Number("keys", Quick ? 300_000 : 3_000_000),
        Repetitions: Number("repetitions", Quick ? 1 : 3),
        Rounds: Number("rounds", Quick ? 3 : 20),
        Quick: Quick);

    /// <summary>How much is stored before a defragmentation.</summary>
    public int[] Megabytes => [.. _values.GetValueOrDefault("megabytes", Quick ? "200" : "2048").Split(',').Select(static size => int.Parse(size, CultureInfo.InvariantCulture))];

    /// <summary>The puts a second beside the archive.</summary>
    public int Rate => Number("rate", 2_000);

    /// <summary>How long each load of an API server is measured.</summary>
    public TimeSpan KubernetesTime => TimeSpan.FromSeconds(Number("seconds", Quick ? 15 : 30));

    /// <summary>How long a member has more agents than fit.</summary>
    public TimeSpan FleetTime => TimeSpan.FromSeconds(Number("seconds", Quick ? 5 : 35));

    /// <summary>The objects of a large Kubernetes cluster.</summary>
    public int Objects => Number("objects", Quick ? 100_000 : 400_000);

    /// <summary>The keys of the benchmark of that name.</summary>
    public int ManyKeys => Number("keys", Quick ? 1_000_000 : 10_000_000);

    /// <summary>The memory limit for those keys, in MiB.</summary>
    public int ManyKeysLimit => Number("limit", 2_048);

    /// <summary>How long a quiet member is measured.</summary>
    public int QuietSeconds => Number("seconds", Quick ? 10 : 50);

    /// <summary>Whether the aged database stays for another run.</summary>
    public bool Keep => _values.ContainsKey("keep");

    /// <summary>The puts before history is searched.</summary>
    public int Changes => Number("changes", Quick ? 100_000 : 1_000_000);

    /// <summary>The sizes of the overload benchmark.</summary>
    public OverloadScale Overload => new(
        Keys: Number("keys", Quick ? 30_000 : 300_000),
        ValueBytes: Number("value-bytes", 1_000),
        Leases: Number("leases", Quick ? 10_000 : 100_000),
        LimitMebibytes: Number("limit", 512),
        LimitsHeap: _values.ContainsKey("heap-limit"),
        Timeout: TimeSpan.FromSeconds(Number("seconds", 60)));

    public string[] Groups => _group is null ? ["footprint", "single", "cluster"] : [_group];

    public bool Help => _values.ContainsKey("help");

    public string Directory => Path.GetFullPath(_values.GetValueOrDefault("directory", "artifacts/bench"));

    /// <summary>The build of Tenet that is measured.</summary>
    public string Tenet => Path.GetFullPath(_values.GetValueOrDefault("tenet", "artifacts/publish/tenet/tenet"));

    /// <summary>The build of its command line.</summary>
    public string TenetCtl => Path.GetFullPath(_values.GetValueOrDefault("tenetctl", "artifacts/publish/tenetctl/tenetctl"));

    /// <summary>The build of its tool for files.</summary>
    public string TenetUtl => Path.GetFullPath(_values.GetValueOrDefault("tenetutl", "artifacts/publish/tenetutl/tenetutl"));

    private bool Quick => _values.ContainsKey("quick");

    /// <summary>Parses the command line; returns null if it is invalid.</summary>
    public static BenchOptions? Parse(string[] arguments)
    {
        BenchOptions options = new();
        for (int i = 0; i < arguments.Length; i++)
        {
            string name = arguments[i].TrimStart('-');
            if (arguments[i] is "footprint" or "kubernetes" or "rotation" or "audit" or "single" or "cluster" or "restart" or "defrag" or "size" or "logins" or "archive"
                or "cold" or "keys" or "quiet" or "history" or "client" or "overload" or "fleet" or "large" or "failover" or "latency")
                options._group = arguments[i];
            else if (name is "quick" or "help" or "keep" or "heap-limit")
                options._values[name] = "";
            else if (name is "only" or "servers" or "seconds" or "keys" or "repetitions" or "rounds" or "rate" or "megabytes" or "tenet" or "tenetctl" or "tenetutl" or "directory"
                or "members" or "value-bytes" or "leases" or "limit" or "agents" or "objects" or "changes" && i + 1 < arguments.Length)
                options._values[name] = arguments[++i];
            else
                return null;
        }

        if (options._group == "defrag" && options.Megabytes.Length > 1)
            return null;
        return options._group == "overload" && !options.Overload.IsValid ? null : options;
    }

    public static bool IsTenetAlone(string group) => group is "client" or "rotation" or "audit" or "history" or "keys";

    /// <summary>The group with every option that changes what is measured, in alphabetical order. It names the run's table in the manual.</summary>
    public string Command(string group) => string.Join(' ', _values
        .Where(static option => option.Key is not ("keep" or "tenet" or "tenetctl" or "tenetutl" or "directory"))
        .Select(static option => $"--{option.Key} {option.Value}".TrimEnd())
        .Order(StringComparer.Ordinal)
        .Prepend(group));

    public int Agents(int standard) => Number("agents", Quick ? standard / 10 : standard);

    public int Limit(int standard) => Number("limit", standard);

    public int Size(string name, int standard, int quick) => Number(name, Quick ? quick : standard);

    public bool WantsServer(string name) => Wants("servers", name.Split(' ')[0].ToLowerInvariant());

    public bool WantsScenario(string name) => Wants("only", name);

    public bool NamesScenario(string name) => _values.ContainsKey("only") && WantsScenario(name);

    public bool WantsMembers(int count) => Wants("members", count.ToString(CultureInfo.InvariantCulture));

    public bool WantsValueBytes(int bytes) => Wants("value-bytes", bytes.ToString(CultureInfo.InvariantCulture));

    private bool Wants(string list, string name) => !_values.TryGetValue(list, out string? wanted) || wanted.Split(',').Contains(name);

    private int Number(string name, int standard) =>
        _values.TryGetValue(name, out string? text) ? int.Parse(text, CultureInfo.InvariantCulture) : standard;
}
