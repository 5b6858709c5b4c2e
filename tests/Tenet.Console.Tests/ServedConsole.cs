using Tenet.Ctl.Browsing;

namespace Tenet.WebConsole.Tests;

/// <summary>What <c>tenetctl console</c> serves for a cluster.</summary>
internal sealed class ServedConsole : IAsyncDisposable
{
    private readonly MemberCalls _calls = new(static _ => null);
    private readonly CancellationTokenSource _stop = new();
    private readonly ConsoleServer _server;
    private readonly Task _serving;

    /// <param name="mode">What the page may do.</param>
    /// <param name="endpoints">The members' URLs for clients.</param>
    public ServedConsole(ConsoleMode mode, params string[] endpoints)
    {
        _server = new ConsoleServer(Url + "/", endpoints, _calls, mode);
        _server.Start();
        _serving = _server.RunAsync(_stop.Token);
    }

    public string Url { get; } = $"http://127.0.0.1:{Ports.Next()}";

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _serving;
        _server.Dispose();
        _stop.Dispose();
        _calls.Dispose();
    }
}
