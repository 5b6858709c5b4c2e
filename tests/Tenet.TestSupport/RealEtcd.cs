using System.Diagnostics;
using System.Net.Http.Json;
using System.Text.Json;

namespace Tenet.TestSupport;

/// <summary>A single etcd 3.5.30 on the loopback address, spoken to through its JSON gateway and by etcdctl.</summary>
internal sealed class RealEtcd : IDisposable
{
    private readonly Process _process;
    private readonly HttpClient _http = new() { Timeout = TimeSpan.FromSeconds(30) };
    private readonly string _log;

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
        _log = dataDirectory + ".log";
        _process = Start(
            program,
            [
                "--name", "n1", "--data-dir", dataDirectory, "--listen-client-urls", ClientUrl, "--advertise-client-urls", ClientUrl,
                "--listen-peer-urls", PeerUrl, "--initial-advertise-peer-urls", PeerUrl, "--initial-cluster", $"n1={PeerUrl}",
                "--log-outputs", _log, .. flags,
            ]);
        try
        {
            WaitUntilItServes();
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    public string ClientUrl { get; }

    public string PeerUrl { get; } = $"http://127.0.0.1:{Ports.Next()}";

    /// <summary>What it has logged so far.</summary>
    public string Log => File.Exists(_log) ? File.ReadAllText(_log) : "";

    /// <summary>The database of a data directory.</summary>
    public static string DatabaseIn(string dataDirectory) => Path.Combine(dataDirectory, "member", "snap", "db");

    /// <summary>Runs etcdctl or etcdutl, which must succeed.</summary>
    /// <returns>Its output.</returns>
    public static string Run(string program, string[] arguments, string input = "")
    {
        using Process process = Start(program, arguments, redirect: true);
        Task<string> output = process.StandardOutput.ReadToEndAsync();
        Task<string> errors = process.StandardError.ReadToEndAsync();
        process.StandardInput.Write(input);
        process.StandardInput.Close();
        process.WaitForExit();
        Assert.True(process.ExitCode == 0, $"{program} {string.Join(' ', arguments)}: {output.Result}{errors.Result}");
        return output.Result;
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
    public void Stop()
    {
        // The shell's own kill: a minimal system has no program of that name.
        using Process stop = Process.Start("sh", ["-c", $"kill -TERM {_process.Id}"]);
        stop.WaitForExit();
        Assert.True(_process.WaitForExit(30_000), Log);
    }

    /// <summary>Ends it as a crash would.</summary>
    public void Kill()
    {
        _process.Kill();
        _process.WaitForExit();
    }

    public void Dispose()
    {
        if (!_process.HasExited)
            Kill();
        _process.Dispose();
        _http.Dispose();
    }

    private static Process Start(string program, string[] arguments, bool redirect = false) => Process.Start(new ProcessStartInfo(EtcdPrograms.New(program), arguments)
    {
        RedirectStandardInput = redirect,
        RedirectStandardOutput = redirect,
        RedirectStandardError = redirect,
    })!;

    private void WaitUntilItServes()
    {
        for (Stopwatch watch = Stopwatch.StartNew(); watch.Elapsed < TimeSpan.FromSeconds(30);)
        {
            Assert.False(_process.HasExited, Log);
            try
            {
                using HttpResponseMessage health = _http.GetAsync(new Uri(ClientUrl + "/health")).GetAwaiter().GetResult();
                if (health.IsSuccessStatusCode)
                    return;
            }
            catch (HttpRequestException)
            {
                // It does not listen yet.
            }

            Thread.Sleep(20);
        }

        Assert.Fail(Log);
    }
}
