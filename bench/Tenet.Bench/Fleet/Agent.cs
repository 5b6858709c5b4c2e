using System.Globalization;
using System.Net;
using Google.Protobuf;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Bench.Fleet;

/// <summary>
/// A client as Cilium or a service registry has one on each node: its own address and connection, a lease, a key and a watch.
/// It dials as Go's gRPC does, and renews as etcd's Go client does. Times are milliseconds.
/// </summary>
internal sealed class Agent(int number, int port, OpenSsl tls, Epoll sockets) : IDisposable
{
    private const int LeaseTime = 30_000, DialTime = 20_000, FirstBackoff = 1_000, BackoffMax = 120_000, RetryTime = 500;
    private const double BackoffFactor = 1.6, Jitter = 0.2;

    private readonly Random _random = new(number);
    private AgentConnection? _connection;
    private double _backoff = FirstBackoff;
    private bool _isCalling;
    private long _dueAt;
    private long _lease;
    private long _renewedAt;
    private int _renewals;
    private long _seenRevision;

    public int Port => port;

    /// <summary>Whether its watch is open.</summary>
    public bool IsIn { get; private set; }

    /// <summary>The revision after which it must get every event; 0 if it has never been in.</summary>
    public long JoinedRevision { get; private set; }

    public bool HasLostLease { get; private set; }

    public int Dials { get; private set; }

    /// <summary>How often its connection or one of its calls was ended while it was in.</summary>
    public int Interruptions { get; private set; }

    public int Events { get; private set; }

    private static long Now => Environment.TickCount64;

    /// <summary>Does what is due: dials, gives up, or renews.</summary>
    public void Tick(long now)
    {
        HasLostLease |= JoinedRevision != 0 && now - _renewedAt > LeaseTime;
        if (now < _dueAt)
            return;
        if (_connection is null)
            Dial();
        else if (_isCalling)
            Renew();
        else
            HangUp();
        Turn(readable: false);
    }

    public void Turn(bool readable)
    {
        if (_connection is null)
            return;
        _connection.Turn(readable);
        if (_connection.IsReady && !_isCalling)
            BeginCalls();
        if (_connection.IsDone)
            HangUp();
    }

    /// <summary>Writes to the prefix that all watch, and tells the revision. The agent must be in.</summary>
    public void Announce(Action<long> written)
    {
        _connection!.Call("KV/Put", Put("/shared/policy", 0), answer => written(PutResponse.Parser.ParseFrom(answer).Header.Revision));
        Turn(readable: false);
    }

    public void Dispose() => _connection?.Close();

    private static PutRequest Put(string key, long lease) => new() { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFrom(new byte[200]), Lease = lease };

    private void Dial()
    {
        Dials++;
        _connection = new AgentConnection();
        _connection.Dial(tls, new IPAddress([127, 1, (byte)(number >> 8), (byte)number]), port);
        sockets.Add(_connection.Descriptor, number);
        _dueAt = Now + Math.Max(DialTime, (long)_backoff);
    }

    /// <summary>A connection that was ready resets the backoff.</summary>
    private void HangUp()
    {
        _connection!.Close();
        Interruptions += IsIn ? 1 : 0;
        _dueAt = Now + (_isCalling ? RetryTime : (long)(_backoff * (1 + Jitter * (2 * _random.NextDouble() - 1))));
        _backoff = _isCalling ? FirstBackoff : Math.Min(_backoff * BackoffFactor, BackoffMax);
        (_connection, _isCalling, IsIn) = (null, false, false);
    }

    private void BeginCalls()
    {
        (_isCalling, _dueAt) = (true, long.MaxValue);
        if (JoinedRevision == 0)
        {
            _connection!.Call("Lease/LeaseGrant", new LeaseGrantRequest { TTL = LeaseTime / 1000 }, OnGranted);
        }
        else
        {
            KeepAlive();
            Watch();
        }

        _connection!.Turn(readable: false);
    }

    private void OnGranted(ReadOnlySpan<byte> answer)
    {
        (_lease, _renewedAt) = (LeaseGrantResponse.Parser.ParseFrom(answer).ID, Now);
        KeepAlive();
        _connection!.Call("KV/Put", Put(string.Create(CultureInfo.InvariantCulture, $"/agents/{number}"), _lease), _ => Watch());
    }

    private void KeepAlive()
    {
        _renewals = _connection!.Open("Lease/LeaseKeepAlive", OnRenewed);
        Renew();
    }

    private void Renew()
    {
        _connection!.Send(_renewals, new LeaseKeepAliveRequest { ID = _lease });
        _dueAt = long.MaxValue;
    }

    private void OnRenewed(ReadOnlySpan<byte> answer)
    {
        HasLostLease |= LeaseKeepAliveResponse.Parser.ParseFrom(answer).TTL <= 0;
        (_renewedAt, _dueAt) = (Now, Now + LeaseTime / 3);
    }

    private void Watch()
    {
        WatchCreateRequest watch = new()
        {
            Key = ByteString.CopyFromUtf8("/shared/"),
            RangeEnd = ByteString.CopyFromUtf8("/shared0"),
            StartRevision = JoinedRevision == 0 ? 0 : _seenRevision + 1,
        };
        _connection!.Send(_connection.Open("Watch/Watch", OnWatched), new WatchRequest { CreateRequest = watch });
    }

    private void OnWatched(ReadOnlySpan<byte> answer)
    {
        WatchResponse response = WatchResponse.Parser.ParseFrom(answer);
        if (response.Canceled)
        {
            Interruptions++;
            return;
        }

        IsIn = true;
        if (JoinedRevision == 0)
            JoinedRevision = _seenRevision = response.Header.Revision;
        Events += response.Events.Count;
        if (response.Events.Count > 0)
            _seenRevision = response.Events[^1].Kv.ModRevision;
    }
}
