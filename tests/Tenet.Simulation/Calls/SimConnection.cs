using System.Net;
using Tenet.Foundation.Randomness;
using Tenet.Protocol.Accounting;
using Tenet.Simulation.Worlds;

namespace Tenet.Simulation.Calls;

/// <summary>A client's connection as its member sees it. All of this runs in the member's process.</summary>
internal sealed class SimConnection
{
    private readonly HashSet<SimCall> _calls = [];

    public SimConnection(SimProcess server, IPEndPoint remote, string? commonName, SeededRandom random)
    {
        Server = server;
        CommonName = commonName;
        Random = random;
        Account = server.Usage.Connect(remote, commonName, isTls: false, () => server.Post(Abort));
    }

    public SimProcess Server { get; }

    public ConnectionAccount Account { get; }

    /// <summary>The name in the client's certificate; null without one.</summary>
    public string? CommonName { get; }

    /// <summary>Decides the client's pauses.</summary>
    public SeededRandom Random { get; }

    /// <summary>True if it takes no new calls.</summary>
    public bool IsClosing { get; private set; }

    public void Add(SimCall call) => _calls.Add(call);

    public void Remove(SimCall call)
    {
        _calls.Remove(call);
        if (IsClosing)
            Close();
    }

    /// <summary>Closes it when its last call has ended.</summary>
    public void Close()
    {
        IsClosing = true;
        if (_calls.Count == 0)
            Account.Closed();
    }

    private void Abort()
    {
        Close();
        foreach (SimCall call in _calls.ToArray())
            call.Cancel();
    }
}
