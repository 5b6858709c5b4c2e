using Microsoft.Extensions.Logging;
using Tenet.Client;

namespace Tenet.Hosting;

/// <summary>Creates clients that connect within the process.</summary>
internal static class InProcessClient
{
    public static TenetClient Create(
        IList<string> endpoints, Func<string, CancellationToken, ValueTask<Stream>> connect, Action<TenetClientOptions>? configure, ILogger<TenetClient>? log = null)
    {
        TenetClientOptions options = new() { Endpoints = endpoints, Connect = connect };
        configure?.Invoke(options);
        return new TenetClient(options, log);
    }
}
