using System.Net;
using Google.Protobuf;
using Tenet.Foundation.Randomness;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Simulation.Checking;
using Tenet.Simulation.Features;
using Tenet.Simulation.Worlds;
using Tenet.State.Mvcc;

namespace Tenet.Simulation.Calls;

/// <summary>One client's library: its connection, its login, and calls whose answers it decodes. To be awaited by clients' code.</summary>
internal sealed class ClientPort(World world, SeededRandom random, int number, Credentials credentials)
{
    private static readonly TimeSpan LoginMax = TimeSpan.FromSeconds(3);

    private SimConnection? _connection;

    /// <summary>Tells it from the other clients of its world.</summary>
    public int Number => number;

    public string User => credentials.User;

    /// <summary>The token of its last login; null if it has none that works.</summary>
    public string? Token { get; private set; }

    public bool NeedsLogin => world.Plan.Calls.HasUsers && credentials.LogsIn && Token is null;

    /// <summary>A random one-way delay between the client and a member, in ticks.</summary>
    public long Delay() => TimeSpan.TicksPerMicrosecond * random.Next(20, 2000);

    /// <summary>Makes a call with one response.</summary>
    public Task<Outcome<T>> CallAsync<T>(SimMember target, IMessage request, TimeSpan timeout, Pace? pace = null, Action? arrived = null)
        where T : class, IMessage, new() =>
        CallAsync<T>(target, new CallHead(CallHead.PathOf(request), Token, pace ?? Pace.Prompt), request, timeout, arrived);

    public async Task<Outcome<T>> CallAsync<T>(SimMember target, CallHead head, IMessage request, TimeSpan timeout, Action? arrived)
        where T : class, IMessage, new()
    {
        Outcome<List<T>> outcome = await ExchangeAsync<T>(target, head, request, timeout, arrived);
        if (outcome.IsRefused)
            return outcome.Error;

        // A stream of renewals that is cancelled ends without an error.
        return outcome.Response is [] ? ClientLink.Broken : outcome.Response.Single();
    }

    /// <summary>Reads a range with RangeStream, and joins its chunks.</summary>
    public async Task<Outcome<RangeResponse>> StreamAsync(SimMember target, RangeRequest request, TimeSpan timeout, Pace pace, Action arrived)
    {
        Outcome<List<RangeStreamResponse>> outcome = await ExchangeAsync<RangeStreamResponse>(target, new CallHead(CallHead.RangeStream, Token, pace), request, timeout, arrived);
        if (outcome.IsRefused)
            return outcome.Error;
        world.Calls.Add(CallEvent.RangeStreams, outcome.Response.Count > 1);
        RangeResponse whole = new();
        outcome.Response.ForEach(chunk => whole.MergeFrom(chunk.RangeResponse));
        return whole;
    }

    /// <summary>Begins a call. <paramref name="arrived"/> runs in the member's process, the other callbacks as the client.</summary>
    public ClientLink Open<T>(SimMember target, CallHead head, IMessage request, Action? arrived, Action<T> received, Action<EtcdError?> ended)
        where T : class, IMessage, new()
    {
        byte[] encoded = request.ToByteArray();
        ClientLink link = new(world, this, ended) { LateBy = head.LateBy, IsCancelledLate = head.IsCancelledLate };
        link.Open(target, () =>
        {
            arrived?.Invoke();
            return link.Begin(head, bytes => link.Back(() => received(Decode<T>(bytes)))).RunAsync(encoded);
        });
        return link;
    }

    /// <summary>Logs in, if the client needs a token and has none. Now and then it mistypes its password.</summary>
    /// <returns>False if it still needs one.</returns>
    public async Task<bool> LogInAsync(SimMember target)
    {
        if (!NeedsLogin)
            return true;
        bool isRight = random.Chance(0.97);
        AuthenticateRequest request = new() { Name = User, Password = isRight ? credentials.Password : "mistyped" };
        Outcome<AuthenticateResponse> login = await CallAsync<AuthenticateResponse>(target, request, LoginMax);
        bool isRejected = login.Error == EtcdErrors.AuthFailed;
        if (isRight ? isRejected : !login.IsRefused)
            world.Fail(new Violation(CheckerNames.Permissions, $"{target.Name} answers {request} with: {login.Error?.Message ?? "a token"}"));
        world.Calls.Add(CallEvent.Logins, !login.IsRefused);
        world.Calls.Add(CallEvent.WrongPasswords, isRejected);
        Token = login.Response?.Token ?? Token;
        return Token is not null;
    }

    /// <summary>Drops a token that a member does not know: a restart or a snapshot loses tokens.</summary>
    public void NoteRefusal(string? token, string message)
    {
        if (token == Token && message.EndsWith(EtcdErrors.InvalidAuthToken.Message, StringComparison.Ordinal))
            Token = null;
    }

    /// <summary>Gets the connection for a call that arrives at a process. The client keeps one, to the member that it called last.</summary>
    public SimConnection ConnectionTo(SimProcess server)
    {
        if (_connection is { IsClosing: false } open && open.Server == server)
            return open;
        Disconnect();
        IPEndPoint address = new(new IPAddress([10, 0, 1, (byte)number]), 40_000);
        return _connection = new SimConnection(server, address, credentials.HasCertificate ? User : null, random);
    }

    public void Disconnect()
    {
        _connection?.Server.Post(_connection.Close);
        _connection = null;
    }

    private static T Decode<T>(byte[] bytes)
        where T : class, IMessage, new()
    {
        T message = new();
        try
        {
            message.MergeFrom(bytes);
            return message;
        }
        catch (InvalidProtocolBufferException failure)
        {
            throw new CheckFailedException(new Violation(CheckerNames.Encoding, $"{bytes.Length} bytes are no {typeof(T).Name}: {failure.Message}"));
        }
    }

    private async Task<Outcome<List<T>>> ExchangeAsync<T>(SimMember target, CallHead head, IMessage request, TimeSpan timeout, Action? arrived)
        where T : class, IMessage, new()
    {
        List<T> responses = [];
        TaskCompletionSource<EtcdError?> status = new();
        Open<T>(target, head, request, arrived, responses.Add, status.SetResult).Limit(timeout);
        if (await status.Task is not { } error)
        {
            if (request is PutRequest)
                world.Majority.OnPut(target);
            return responses;
        }

        NoteRefusal(head.Token, error.Message);
        LimitChecker.Refused(world, target, request, error);
        return error;
    }
}
