using System.Globalization;

namespace Tenet.Interop.Tests.Shipped.Runtime;

/// <summary>What <c>docker run</c> or a pod adds to an image.</summary>
internal sealed record ContainerSettings(Image Image)
{
    /// <summary>Null for the loopback of the tests.</summary>
    public Node? Node { get; init; }

    public string[] EntryPoint { get; init; } = [];

    public string[] Arguments { get; init; } = [];

    public string[] Variables { get; init; } = [];

    public string User { get; init; } = Image.User;

    /// <summary>A pod's fsGroup.</summary>
    public string? MoreGroup { get; init; }

    public bool ReadOnlyRoot { get; init; }

    /// <summary>Those of Docker that a program here could use. They count only for root.</summary>
    public string[] Capabilities { get; init; } = ["CHOWN", "DAC_OVERRIDE", "FOWNER", "KILL", "SETGID", "SETUID", "SETPCAP"];

    public (string Source, string Target)[] Volumes { get; init; } = [];

    /// <summary>Other options of bubblewrap.</summary>
    public string[] Options { get; init; } = [];

    /// <summary>A command that runs bubblewrap.</summary>
    public string[] Launcher { get; init; } = [];
}

/// <summary>A program that runs as process 1 in an image's root, with namespaces of its own. bubblewrap makes them.</summary>
internal sealed class Container : IAsyncDisposable
{
    private readonly ContainerSettings _settings;
    private readonly RunningProgram _program;
    private readonly (int User, int Group) _account;

    public Container(ContainerSettings settings)
    {
        _settings = settings;
        _account = settings.Image.Account(settings.User);
        string[] command = [.. settings.Launcher, .. Command()];
        _program = RunningProgram.Start(ServerBinary.Native("the container", command[0]), command[1..]);
    }

    public string Log => _program.Log;

    public bool HasEnded => _program.HasExited;

    public int? ExitCode => _program.ExitCode;

    private string[] Variables => [.. _settings.Image.Variables, .. _settings.Variables];

    /// <summary>Waits until the member says that it serves.</summary>
    public Task ServesAsync() => _program.ServesAsync();

    /// <summary>Waits until a page of the program answers with success. It fails as soon as the container has ended.</summary>
    /// <param name="url">The page.</param>
    /// <param name="from">The node that asks; null for one outside the containers.</param>
    public Task AnswersAsync(string url, Node? from = null) => Eventually.TrueAsync($"{url} answers", async complaint =>
    {
        AssertRuns();
        ToolResult asked = await _settings.Node!.Network.AskAsync(from, url);
        return asked.ExitCode == 0 || complaint.Note(asked.Errors + Log);
    });

    /// <summary>Waits until the program ends by itself; its exit code.</summary>
    public Task<int> EndsAsync() => _program.EndsAsync();

    public void AssertRuns() => Assert.False(_program.HasExited, $"the container has ended; it said:\n{Log}");

    /// <summary>As <c>docker exec</c>: the command gets the container's user and variables, and a pod's fsGroup.</summary>
    public async Task<ToolResult> TryAsync(params string[] command) => await Tool.RunAsync("env",
    [
        "--ignore-environment", .. Variables, "/usr/bin/nsenter", $"--target={await FirstProcessAsync()}", "--mount", "--pid", "--net", "--uts", "--cgroup",
        "--root", "--wd", $"--setuid={_account.User}", $"--setgid={_settings.MoreGroup ?? $"{_account.Group}"}", .. command,
    ]);

    /// <summary>Runs a command in the container that must succeed, and gets its output.</summary>
    public async Task<string> RunAsync(params string[] command) => Host.Succeeded(await TryAsync(command), command);

    public Task<string> ShellAsync(string script) => RunAsync("sh", "-ec", script);

    /// <summary>Runs the image's HEALTHCHECK.</summary>
    public Task<ToolResult> CheckHealthAsync() => TryAsync(_settings.Image.HealthCheck is ["CMD-SHELL", var line] ? ["sh", "-c", line] : _settings.Image.HealthCheck[1..]);

    /// <summary>As <c>docker stop</c>; the exit code.</summary>
    public async Task<int> StopAsync()
    {
        await SignalAsync("TERM");
        return await _program.EndsAsync();
    }

    /// <summary>As <c>docker kill --signal</c>.</summary>
    public async Task SignalAsync(string signal) => await Tool.SignalAsync(await FirstProcessAsync(), signal);

    public async ValueTask DisposeAsync()
    {
        // The end of process 1 ends all others in the container, and then bubblewrap.
        if (!_program.HasExited && await ChildAsync() is { } first)
        {
            await Tool.SignalAsync(first, "KILL");
            await _program.EndsAsync();
        }

        await _program.DisposeAsync();
    }

    private List<string> Command()
    {
        (Image image, Node? node) = (_settings.Image, _settings.Node);
        List<string> command = node is null ? [] : ["nsenter", node.Enter];
        command.AddRange(["bwrap", "--unshare-pid", "--as-pid-1", "--unshare-uts", "--unshare-ipc", "--unshare-cgroup"]);
        command.AddRange(["--overlay-src", image.Root, "--tmp-overlay", "/", "--proc", "/proc", "--dev", "/dev", .. _settings.Options]);
        if (node is not null)
            command.AddRange(["--hostname", node.Name, "--ro-bind", node.Network.HostsFile, "/etc/hosts", "--ro-bind", node.Network.ResolverFile, "/etc/resolv.conf"]);
        // Parents that --bind makes are closed to other users.
        command.AddRange(_settings.Volumes.SelectMany(static volume => (string[])["--dir", Path.GetDirectoryName(volume.Target)!, "--bind", volume.Source, volume.Target]));
        if (_settings.ReadOnlyRoot)
            command.AddRange(["--remount-ro", "/"]);
        command.AddRange(["--chdir", image.WorkingDirectory.Length > 0 ? image.WorkingDirectory : "/", "--clearenv"]);
        command.AddRange(Variables.SelectMany(static variable => (string[])["--setenv", .. variable.Split('=', 2)]));
        command.AddRange(["--cap-drop", "ALL", .. _settings.Capabilities.SelectMany(static name => (string[])["--cap-add", $"CAP_{name}"])]);
        if (_account.User != 0)
        {
            string groups = _settings.MoreGroup is { } group ? $"--groups={group}" : "--clear-groups";
            command.AddRange(["setpriv", $"--reuid={_account.User}", $"--regid={_account.Group}", groups, "--inh-caps=-all", "--ambient-caps=-all"]);
        }

        command.AddRange(image.CommandLine(_settings.EntryPoint, _settings.Arguments));
        return command;
    }

    /// <summary>Waits until bubblewrap has made the root and started the program. Before that, a command would run in the root of this machine.</summary>
    private async Task<int> FirstProcessAsync()
    {
        int? first = null;
        await Eventually.TrueAsync("the container's program starts", async _ =>
        {
            AssertRuns();
            first = await ChildAsync();
            return first is not null && await File.ReadAllTextAsync($"/proc/{first}/comm") != "bwrap\n";
        });
        return first!.Value;
    }

    private async Task<int?> ChildAsync()
    {
        ToolResult found = await Tool.RunAsync("pgrep", ["--parent", _program.Id.ToString(CultureInfo.InvariantCulture)]);
        return int.TryParse(found.Output, CultureInfo.InvariantCulture, out int id) ? id : null;
    }
}
