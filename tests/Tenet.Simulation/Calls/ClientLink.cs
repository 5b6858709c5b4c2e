using Tenet.Protocol.Errors;
using Tenet.Simulation.Worlds;

namespace Tenet.Simulation.Calls;

/// <summary>
/// The network between a client and a member, for one call or one batch. What is sent arrives in order, each way. What the member wrote before it
/// died still arrives.
/// </summary>
/// <param name="world">The world.</param>
/// <param name="port">The client.</param>
/// <param name="ended">Gets the status, null for OK. It runs once at most, as the client.</param>
internal sealed class ClientLink(World world, ClientPort port, Action<EtcdError?> ended)
{
    /// <summary>After the usual request timeout. It does come, because a physical compaction can outlast the run.</summary>
    private static readonly TimeSpan LateCancellation = TimeSpan.FromSeconds(10);

    private readonly List<SimCall> _calls = [];
    private SimProcess? _server;
    private long _lastThere;
    private long _lastBack;
    private bool _isOver;

    /// <summary>The status of a call that got none from its member. What became of its request is unknown.</summary>
    public static EtcdError Broken { get; } = new(StatusCode.Unavailable, "the connection broke");

    /// <inheritdoc cref="CallHead.LateBy"/>
    public TimeSpan LateBy { get; init; }

    /// <inheritdoc cref="CallHead.IsCancelledLate"/>
    public bool IsCancelledLate { get; init; }

    /// <summary>Connects to a member.</summary>
    /// <param name="target">The machine.</param>
    /// <param name="serve">Runs in the member's process. It begins the calls, and returns their status.</param>
    public void Open(SimMember target, Func<Task<EtcdError?>> serve) => world.At(NextThere(), () =>
    {
        if (target.Process is not { IsOver: false, Member.Engine.Healing.Serves: true } server)
        {
            Break();
            return;
        }

        _server = server;
        server.OnEnd(Break);
        server.RunOnPool(() => _ = ServeAsync(serve));
    });

    /// <summary>Begins a call, in the member's process.</summary>
    public SimCall Begin(CallHead head, Action<byte[]> sent)
    {
        SimCall call = new(port.ConnectionTo(_server!), head, sent);
        _calls.Add(call);
        return call;
    }

    /// <summary>Sends a further request of a stream.</summary>
    public void Send(byte[] request) => There(() => _calls[0].Receive(request));

    /// <summary>Runs the client's code when something has arrived from the member.</summary>
    public void Back(Action arrived)
    {
        _lastBack = Math.Max(_lastBack, world.Now + port.Delay());
        world.At(_lastBack, () =>
        {
            if (!_isOver)
                world.Clients.Within(arrived);
        });
    }

    /// <summary>The client gives up after this time.</summary>
    public void Limit(TimeSpan timeout) => world.After(timeout, () =>
    {
        if (_isOver)
            return;
        Close();
        world.Clients.Within(() => ended(EtcdErrors.ContextDeadlineExceeded));
    });

    /// <summary>The client goes away, and hears nothing more.</summary>
    public void Close()
    {
        _isOver = true;
        if (IsCancelledLate)
            world.After(LateCancellation, Cancel);
        else
            Cancel();

        void Cancel() => There(() => _calls.ForEach(static call => call.Cancel()));
    }

    private async Task ServeAsync(Func<Task<EtcdError?>> serve)
    {
        try
        {
            End(await serve());
            _server!.ForgetEnding(Break);
        }
        catch (Exception failure)
        {
            world.Fail($"a service threw what is no refusal: {failure}");
        }
    }

    private long NextThere() => _lastThere = Math.Max(_lastThere, world.Now + LateBy.Ticks + port.Delay());

    private void There(Action arrived) => world.At(NextThere(), () => _server?.RunOnPool(arrived));

    private void Break() => End(Broken);

    private void End(EtcdError? status) => Back(() =>
    {
        _isOver = true;
        ended(status);
    });
}
