using Google.Protobuf;
using Tenet.Foundation.Text;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Protocol.Accounting;

/// <summary>The latest slow or failed calls. One caller cannot push out those of all others.</summary>
internal sealed class RecentCalls(TimeProvider clock)
{
    private const int CountMax = 64;
    private const int OfCallerMax = 16;
    private const int KeyBytesMax = 128;
    private const int MessageLengthMax = 256;

    private readonly Lock _lock = new();
    private readonly List<(string Caller, RecentCall Call)> _calls = [];

    public void Add(CallAccount call, long ticks, EtcdError? error)
    {
        string caller = call.Caller.Name;
        ReadOnlySpan<byte> key = call.Key is { } known ? known.Span : [];
        string message = error?.Message ?? "";
        RecentCall recent = new()
        {
            EndedUnixNanos = (clock.GetUtcNow() - DateTimeOffset.UnixEpoch).Ticks * TimeSpan.NanosecondsPerTick,
            DurationNanos = UsageReport.Nanoseconds(clock, ticks),
            Caller = UnsafeByteOperations.UnsafeWrap(ByteText.Encode(caller)),
            Address = call.Connection.Peer,
            Method = call.Method,
            Key = ByteString.CopyFrom(key[..Math.Min(key.Length, KeyBytesMax)]),
            Code = (int)(error?.Code ?? StatusCode.Ok),
            Message = message[..Math.Min(message.Length, MessageLengthMax)],
            SentBytes = call.Sent,
        };
        lock (_lock)
        {
            if (_calls.Count(kept => kept.Caller == caller) >= OfCallerMax)
                _calls.RemoveAt(_calls.FindIndex(kept => kept.Caller == caller));
            else if (_calls.Count >= CountMax)
                _calls.RemoveAt(0);
            _calls.Add((caller, recent));
        }
    }

    public List<RecentCall> NewestFirst()
    {
        lock (_lock)
            return [.. _calls.Select(static kept => kept.Call).Reverse()];
    }
}
