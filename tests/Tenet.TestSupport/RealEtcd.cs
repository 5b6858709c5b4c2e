using System.Text.Json;
using Tenet.TestSupport.Processes;

namespace Tenet.TestSupport;

/// <summary>A single etcd 3.5.30 on the loopback address, spoken to through its JSON gateway and by etcdctl.</summary>
internal sealed class RealEtcd : IDisposable
{
    private readonly RunningProgram _program;
    private readonly HttpClient _http = new() { Timeout = TimeSpan.FromSeconds(30) };

    /// <summary>Starts a member of the name n1 and waits until it serves.</summary>
    /// <param name="dataDirectory">Its data directory; its log lies beside it.</param>
    /// <param name="flags">Further flags.</param>
    public RealEtcd(string dataDirectory, params string[] flags)
        : this(dataDirectory, Ports.Next(), flags)
    {
    }

    /// <summary>Starts a member that serves clients on a given port.</summary>
    public RealEtcd(string dataDirectory, int clientPort, params string[] flags)
        : this("etcd", dataDirectory, clientPort, flags)
    {
    }

    /// <summary>Starts the program at a path, which takes etcd's flags.</summary>
    public RealEtcd(string program, string dataDirectory, int clientPort, params string[] flags)
    {
        ClientUrl = $"http://127.0.0.1:{clientPort}";
        string log = dataDirectory + ".log";
        MemberArguments member = new(dataDirectory, ClientUrl, PeerUrl) { Name = "n1" };
        _program = RunningProgram.StartAttached(ServerBinary.Native(program, EtcdPrograms.New(program)), member.Alone().Build(["--log-outputs", log, .. flags]), log);
        try
        {
            Task.Run(() => _program.HealthyAsync(_http, ClientUrl, RunningProgram.Limit)).GetAwaiter().GetResult();
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    public string ClientUrl { get; }

    public string PeerUrl { get; } = Ports.NextUrl();

    /// <summary>What it has logged so far.</summary>
    public string Log => _program.Log;

    /// <summary>The database of a data directory.</summary>
    public static string DatabaseIn(string dataDirectory) => Path.Combine(dataDirectory, "member", "snap", "db");

    /// <summary>Runs etcdctl or etcdutl, which must succeed.</summary>
    /// <returns>Its output.</returns>
    public static string Run(string program, string[] arguments, string input = "")
    {
        ToolResult run = Task.Run(() => Tool.RunAsync(EtcdPrograms.New(program), arguments, input)).GetAwaiter().GetResult();
        Assert.True(run.ExitCode == 0, $"{program} {string.Join(' ', arguments)}: {run.Output}{run.Errors}");
        return run.Output;
    }

    /// <summary>Runs etcdctl against this member.</summary>
    public string Control(params string[] arguments) => ControlWith("", arguments);

    /// <summary>Runs etcdctl against this member and gives it input, as <c>txn</c> reads it.</summary>
    public string ControlWith(string input, params string[] arguments) => Run("etcdctl", ["--endpoints", ClientUrl, .. arguments], input);

    /// <summary>Calls a method of the JSON gateway, such as <c>kv/put</c>, which must succeed.</summary>
    public JsonElement Call(string method, object request)
    {
        (bool succeeded, JsonElement answer) = TryCall(method, request);
        Assert.True(succeeded, $"{method}: {answer}\n{Log}");
        return answer;
    }

    /// <summary>Calls a method of the JSON gateway that may be refused.</summary>
    public (bool Succeeded, JsonElement Answer) TryCall(string method, object request)
    {
        using HttpResponseMessage response = _http.PostAsJsonAsync($"{ClientUrl}/v3/{method}", request).GetAwaiter().GetResult();
        using JsonDocument answer = JsonDocument.Parse(response.Content.ReadAsStream());
        return (response.IsSuccessStatusCode, answer.RootElement.Clone());
    }

    /// <summary>Ends it as an operator would: it commits what it has.</summary>
    public void Stop() => Task.Run(_program.StopAsync).GetAwaiter().GetResult();

    /// <summary>Ends it as a crash would.</summary>
    public void Kill() => _program.Dispose();

    public void Dispose()
    {
        _program.Dispose();
        _http.Dispose();
    }
}
