using System.Diagnostics;
using System.Globalization;
using Google.Protobuf;
using Tenet.Bench.Cluster;
using Tenet.Bench.Http2;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Bench.Overload;

/// <summary>Many leases expire within one second, and just after them the lease of another client's lock.</summary>
internal sealed class LeaseStorm(int leases)
{
    public const string Grant = "/etcdserverpb.Lease/LeaseGrant";
    private const int LockSeconds = 2;

    /// <summary>The grants that tell how fast the member is, and so how far ahead the storm must be.</summary>
    private const int ProbeGrants = 2_000;

    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(20);

    public async Task<Answers> RunAsync(int port, CancellationToken stop)
    {
        Stopwatch clock = Stopwatch.StartNew();
        await GrantAsync(port, ProbeGrants, static () => LockSeconds, stop);
        double due = Math.Clamp(clock.Elapsed.TotalSeconds * 1.5 * leases / ProbeGrants + 2 * LockSeconds, 6, 30);
        clock.Restart();
        Answers granted = await GrantAsync(port, leases, () => due - clock.Elapsed.TotalSeconds is > LockSeconds and double left ? (long)Math.Ceiling(left) : null, stop);

        // Times to live are whole seconds, so the last of the storm expires one second after it is due.
        while (clock.Elapsed.TotalSeconds < due + 1 - LockSeconds && !stop.IsCancellationRequested)
            await Task.Delay(Poll, CancellationToken.None);
        using MemberCalls calls = new(port);
        ulong? index = (await calls.StatusAsync(CallTimeout))?.RaftAppliedIndex;
        string lived = await LockAsync(calls, stop);

        // Listing the leases would be a load of its own. Each revocation is one entry.
        while (!stop.IsCancellationRequested && (await calls.StatusAsync(CallTimeout))?.RaftAppliedIndex < index + (ulong)granted.Whole)
            await Task.Delay(Poll, CancellationToken.None);
        return granted with { Remark = $"a lock of 2 s lived {lived}; all were revoked {Seconds(clock.Elapsed.TotalSeconds - due, stop)} after the first expired" };
    }

    private static string Seconds(double seconds, CancellationToken stop) =>
        string.Create(CultureInfo.InvariantCulture, $"{(stop.IsCancellationRequested ? "over " : "")}{Math.Max(0, seconds):0.0} s");

    private static Task<Answers> GrantAsync(int port, int count, Func<long?> ttl, CancellationToken stop) =>
        Callers.RunAsync(port, 1, _ => new Calls(Grant, count, _ => ttl() is { } seconds ? Requests.Frame(new LeaseGrantRequest { TTL = seconds }) : null) { Depth = 500 }, stop);

    /// <summary>Takes a lock and does not renew it; tells how long its key lives.</summary>
    private static async Task<string> LockAsync(MemberCalls calls, CancellationToken stop)
    {
        ByteString key = ByteString.CopyFromUtf8("lock");
        LeaseGrantResponse? lease = await calls.CallAsync(Grant, new LeaseGrantRequest { TTL = LockSeconds }, LeaseGrantResponse.Parser, CallTimeout);
        long began = Stopwatch.GetTimestamp();
        if (lease is null || await calls.CallAsync(Requests.Put, new PutRequest { Key = key, Lease = lease.ID }, PutResponse.Parser, CallTimeout) is null)
            return "not at all";
        while (!stop.IsCancellationRequested && await calls.CallAsync(Requests.Range, new RangeRequest { Key = key }, RangeResponse.Parser, CallTimeout) is not { Count: 0 })
            await Task.Delay(Poll, CancellationToken.None);
        return Seconds(Stopwatch.GetElapsedTime(began).TotalSeconds, stop);
    }
}
