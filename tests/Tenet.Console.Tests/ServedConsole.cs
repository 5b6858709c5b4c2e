using System.IO.Pipelines;
using Tenet.CommandLine;
using Tenet.Ctl;

namespace Tenet.WebConsole.Tests;

/// <summary>A running <c>tenetctl console</c>.</summary>
internal sealed class ServedConsole : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _serving;

    /// <param name="mode">What the page may do.</param>
    /// <param name="endpoints">The members' URLs for clients.</param>
    public ServedConsole(ConsoleMode mode, params string[] endpoints)
        : this(["--endpoints", string.Join(',', endpoints), "--command-timeout=30s", $"--write={mode == ConsoleMode.Write}"])
    {
    }

    /// <param name="flags">The flags of the command, but for the port.</param>
    public ServedConsole(IReadOnlyList<string> flags)
    {
        Pipe output = new();
        Stream written = output.Writer.AsStream();
        _serving = Task.Run(async () =>
        {
            await CommandTree.Create().RunAsync(["console", $"--port={Ports.Next()}", .. flags], new CommandConsole(Stream.Null, written, written), _stop.Token);
            await output.Writer.CompleteAsync();
        });
        using StreamReader lines = new(output.Reader.AsStream(leaveOpen: true));
        string line = lines.ReadLine() ?? "";
        Assert.StartsWith("Open ", line, StringComparison.Ordinal);
        Url = line.Split(' ')[1].TrimEnd('/');
    }

    /// <summary>The address that the command has printed, without its last slash.</summary>
    public string Url { get; }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _serving;
        _stop.Dispose();
    }
}
