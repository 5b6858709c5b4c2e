using System.Collections.Concurrent;
using System.Diagnostics;

namespace Tenet.Hosting.Tests.Guest;

/// <summary>A running Tenet.HostProgram, with a heap of 256 MiB unless a test asks for another.</summary>
internal sealed class HostProcess : IDisposable
{
    private readonly ConcurrentQueue<string?> _log = new();
    private readonly Process _process;

    public HostProcess(
        IEnumerable<string> settings, long heapMebibytes = 256, bool countsCollections = false, bool hasBackgroundGc = true, bool hasLargeRegions = false, int? softFileLimit = null)
    {
        DirectoryInfo own = new(AppContext.BaseDirectory);
        string program = Path.Combine(own.Parent!.Parent!.FullName, "Tenet.HostProgram", own.Name, "Tenet.HostProgram.dll");
        ProcessStartInfo start = new("dotnet", [program, .. settings.Select(static setting => $"Tenet:{setting}")])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        start.Environment["DOTNET_GCHeapHardLimit"] = $"{heapMebibytes << 20:x}";
        if (!hasBackgroundGc)
            start.Environment["DOTNET_gcConcurrent"] = "0";
        // As in the image, and under --memory-limit. A heap whose limit is small from the start gets smaller regions.
        if (hasLargeRegions)
            start.Environment["DOTNET_GCRegionRange"] = "2000000000";
        if (countsCollections)
            start.Environment["COUNT_COLLECTIONS"] = "1";
        if (softFileLimit is not null)
            start.Environment["SOFT_FILE_LIMIT"] = $"{softFileLimit}";
        _process = Process.Start(start)!;
        _process.ErrorDataReceived += (_, line) => _log.Enqueue(line.Data);
        _process.BeginErrorReadLine();
    }

    public string Log => string.Join('\n', _log);

    public string LastLines => string.Join('\n', _log.TakeLast(40));

    public async Task<string> AskAsync(string command)
    {
        if (!_process.HasExited)
            await _process.StandardInput.WriteLineAsync(command);
        if (await _process.StandardOutput.ReadLineAsync().WaitAsync(Eventually.Limit) is { } answer)
            return answer;
        await _process.WaitForExitAsync();
        throw new InvalidOperationException($"the process has ended with code {_process.ExitCode}:\n{LastLines}");
    }

    public Task UntilAsync(string command, string part) => Eventually.TrueAsync($"'{command}' gives '{part}'", async complaint =>
    {
        string answer = await AskAsync(command);
        return answer.Contains(part, StringComparison.Ordinal) || complaint.Note($"{answer}\n{LastLines}");
    });

    public Task ReadyAsync() => UntilAsync("check tenet-ready", "Healthy");

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
    }
}
