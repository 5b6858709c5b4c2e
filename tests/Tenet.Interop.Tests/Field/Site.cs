using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text;
using Tenet.Interop.Tests.Processes;

namespace Tenet.Interop.Tests.Field;

/// <summary>The place of a field test: a directory, the CAs, the hosts, and everything that runs there. Disposing it ends all of that.</summary>
internal sealed class Site : IAsyncDisposable
{
    private const string ClientsName = "clients";

    private readonly Scratch _scratch = new();
    private readonly TestAuthority _root;
    private readonly TestAuthority _intermediate;
    private readonly ConcurrentQueue<RunningProgram> _programs = new();
    private readonly ConcurrentQueue<(string Name, Func<string> Read)> _logs = new();
    private readonly ConcurrentQueue<string> _journal = new();
    private readonly ConcurrentQueue<Func<Task>> _cleanUps = new();
    private readonly Dictionary<string, SiteHost> _hosts = [];
    private readonly Stopwatch _time = Stopwatch.StartNew();

    public Site()
    {
        // PostgreSQL runs as another user if the test runs as root.
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(_scratch.Path, File.GetUnixFileMode(_scratch.Path) | UnixFileMode.OtherExecute);
        _root = new TestAuthority(_scratch.Path, "root-ca");
        _intermediate = new TestAuthority(_scratch.Path, "intermediate-ca", _root);
    }

    /// <summary>The longest wait for any condition. It is far more than a busy machine needs.</summary>
    public static TimeSpan WaitMax { get; } = TimeSpan.FromSeconds(120);

    /// <summary>For programs that use OpenSSL, which needs a chain to end at a root.</summary>
    public string RootCa => _root.File;

    /// <summary>The issuer of all certificates. Members and Go programs trust only this CA.</summary>
    public string IntermediateCa => _intermediate.File;

    /// <summary>The steps of the test and the calls that failed, with their times.</summary>
    public string Journal => string.Join('\n', _journal);

    /// <summary>What the programs write; null for small values.</summary>
    public string? LargeValue { get; init; }

    /// <summary>Tokens last five seconds, and not an hour.</summary>
    public bool HasShortTokens { get; init; }

    /// <summary>Null for a directory.</summary>
    public string? ArchiveUrl { get; init; }

    /// <summary>The host of all programs but the members.</summary>
    public SiteHost Clients => HostOf(ClientsName);

    public string this[string name] => _scratch[name];

    public SiteHost HostOf(string name) => _hosts.Count == 0 ? new SiteHost(null) : _hosts[name];

    /// <summary>Gives each member a host, and the clients one. Otherwise all share the loopback of the tests.</summary>
    public async Task AddHostsAsync(Network network, IEnumerable<string> members)
    {
        foreach (string name in members.Append(ClientsName))
        {
            _hosts[name] = new SiteHost(await network.AddAsync(name));
            _hosts[name].SetProxy("");
        }
    }

    /// <summary>Issues a certificate for one host. Its file also has the intermediate CA.</summary>
    public TestPair Issue(string file, string commonName, string host = "127.0.0.1")
    {
        lock (_intermediate)
        {
            TestPair pair = _intermediate.Issue(file, commonName, host);
            File.AppendAllText(pair.CertFile, $"\n{_intermediate.Pem}\n");
            return pair;
        }
    }

    public RunningProgram Start(string name, ServerBinary binary, IEnumerable<string> arguments, SiteHost? host = null)
    {
        RunningProgram program = RunningProgram.Start((host ?? Clients).Place(binary), arguments);
        _programs.Enqueue(program);
        AddLog(name, () => program.Log);
        return program;
    }

    public RunningProgram Start(string name, string path, IEnumerable<string> arguments) => Start(name, ServerBinary.Native(name, path), arguments);

    /// <summary>Starts processes that use all the CPU time they get. They end with the test's process at the latest.</summary>
    public void KeepBusy(int processesPerCore)
    {
        for (int i = 0; i < processesPerCore * Environment.ProcessorCount; i++)
            Start("busy", "sh", ["-c", $"while kill -0 {Environment.ProcessId}; do :; done"]);
    }

    /// <summary>Registers work that runs at the end, before the remaining programs are killed.</summary>
    public void AtEnd(Func<Task> cleanUp) => _cleanUps.Enqueue(cleanUp);

    /// <summary>Adds to the log of this name, for <see cref="SaveLogs"/>.</summary>
    public void AddLog(string name, Func<string> read) => _logs.Enqueue((name, read));

    public void Note(string line) => _journal.Enqueue($"{DateTime.UtcNow:HH:mm:ss} {_time.Elapsed.TotalSeconds,6:F1} s  {line.Trim()}");

    /// <summary>Writes all logs to a directory that outlives the test.</summary>
    /// <returns>Its path, and the last lines of each log.</returns>
    public string SaveLogs()
    {
        const int Lines = 12;
        string parent = Environment.GetEnvironmentVariable("TENET_CLUSTER_LOGS") ?? Path.GetTempPath();
        string directory = Directory.CreateDirectory(Path.Combine(parent, $"{Path.GetFileName(_scratch.Path)}-logs")).FullName;
        Dictionary<string, string> logs = _logs.GroupBy(static run => run.Name, static run => run.Read()).ToDictionary(static runs => runs.Key, string.Concat);
        logs["journal"] = Journal;
        StringBuilder text = new($"The whole logs are in {directory}.\n");
        foreach ((string name, string log) in logs)
        {
            File.WriteAllText(Path.Combine(directory, $"{name}.log"), log);
            text.Append("=== ").AppendLine(name);
            text.AppendLine(RunningProgram.LastLines(log, Lines));
        }

        return text.ToString();
    }

    public async ValueTask DisposeAsync()
    {
        try
        {
            await Task.WhenAll(_cleanUps.Select(static cleanUp => cleanUp()));
        }
        finally
        {
            await Task.WhenAll(_programs.Select(static program => program.DisposeAsync().AsTask()));
            _intermediate.Dispose();
            _root.Dispose();
            _scratch.Dispose();
        }
    }
}
