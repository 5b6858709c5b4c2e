using System.Globalization;
using Google.Protobuf;
using Tenet.Foundation.Randomness;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Simulation.Calls;
using Tenet.Simulation.Worlds;

namespace Tenet.Simulation.Workload;

/// <summary>
/// A client with large values. It asks for many at once, in every way that gives a large answer, and reads slowly. Now and then it opens so many calls
/// that a small budget runs short.
/// </summary>
internal sealed class BulkClient(World world, ClientPort port, SeededRandom random, bool usesIds = false)
{
    private const int Keys = 24;
    private const int ValueBytesMax = 2_000;

    // One value in so many is longer by a factor, as a pod is. Members keep, verify and send such values in other ways.
    private const int ValuesPerPod = 12;
    private const int PodFactor = 20;

    private static readonly Pace Hoarding = new(16_384, 1, TimeSpan.FromSeconds(3));

    private readonly Session _session = new(world, port, random, TimeSpan.FromSeconds(10), usesIds);
    private int _values;

    /// <summary>The range of the large values.</summary>
    public static ByteString First { get; } = ByteString.CopyFromUtf8("b");

    public static ByteString End { get; } = ByteString.CopyFromUtf8("c");

    public async Task RunAsync()
    {
        await _session.CallAsync<TxnResponse>(new TxnRequest { Success = { Puts(0, Keys) } });

        // Two at a time, so that a long pause in one answer does not leave the client idle.
        await Task.WhenAll(KeepAskingAsync(), KeepAskingAsync());
    }

    /// <summary>Reads all large values from a member's own state, with a pause after each piece.</summary>
    public Task ReadAtAsync(SimMember member)
    {
        _session.Target = member;
        return ReadAllAsync(new Pace(2_048, 1, TimeSpan.FromMilliseconds(400)));
    }

    private async Task KeepAskingAsync()
    {
        while (!world.Load.IsStopping)
        {
            await world.Delay(random.NextDouble() * TimeSpan.FromMilliseconds(600));
            if (random.Chance(0.3))
                _session.Target = world.PickForClient(random);

            // The second call changes or compacts what the first is reading.
            await Task.WhenAll(AskAsync(), DisturbAsync());
        }
    }

    private static ByteString Key(int number) => ByteString.CopyFromUtf8(string.Create(CultureInfo.InvariantCulture, $"b{number:00}"));

    private Task AskAsync() => random.Next(100) switch
    {
        < 30 => _session.CallAsync<RangeResponse>(AtAnyTime(Shaped(Range())), Slowly()),
        < 45 => _session.StreamAsync(AtAnyTime(Range()), Slowly()),
        < 60 => _session.CallAsync<TxnResponse>(new TxnRequest { Success = { Read(), Read() } }, Slowly()),
        < 85 => _session.CallAsync<TxnResponse>(Transaction(), Slowly()),
        < 96 => _session.CallAsync<DeleteRangeResponse>(Deletion(random.Next(Keys)), Slowly()),
        _ => Task.WhenAll(Enumerable.Range(0, random.Next(8, 24)).Select(_ => ReadAllAsync(Hoarding))),
    };

    private async Task DisturbAsync()
    {
        await world.Delay(random.NextDouble() * random.NextDouble() * TimeSpan.FromMilliseconds(100));
        if (random.Chance(0.6))
            await _session.CallAsync<PutResponse>(Put(random.Next(Keys)));
        if (random.Chance(0.08) && world.Plan.ClientsCompact)
            await world.Load.CompactAsync(_session.Target);
    }

    private Task<RangeResponse?> ReadAllAsync(Pace pace) => _session.CallAsync<RangeResponse>(new RangeRequest { Key = First, RangeEnd = End, Serializable = true }, pace);

    /// <summary>Some pauses are longer than a compaction waits.</summary>
    private Pace Slowly()
    {
        int pieceBytes = random.Logarithmic(1_024, 16_384);
        return random.Chance(0.2) ? new Pace(pieceBytes, 0.25, TimeSpan.FromSeconds(5)) : new Pace(pieceBytes, 0.5, TimeSpan.FromMilliseconds(random.Logarithmic(4, 500)));
    }

    private RangeRequest Range() => new()
    {
        Key = random.Chance(0.7) ? First : Key(random.Next(8)),
        RangeEnd = random.Chance(0.7) ? End : Key(random.Next(8, 12)),
        Limit = random.Chance(0.7) ? 0 : random.Next(1, Keys),
        KeysOnly = random.Chance(0.1),
    };

    private RangeRequest AtAnyTime(RangeRequest range)
    {
        range.Serializable = random.Chance(0.4);
        range.Revision = random.Chance(0.2) ? Math.Max(1, world.HighestRevision - random.Next(30)) : 0;
        return range;
    }

    /// <summary>Sorts only by what is unique, because the order of equal records is not promised.</summary>
    private RangeRequest Shaped(RangeRequest range)
    {
        if (random.Chance(0.3))
        {
            range.SortTarget = random.Chance(0.5) ? RangeRequest.Types.SortTarget.Key : RangeRequest.Types.SortTarget.Value;
            range.SortOrder = random.Chance(0.7) ? RangeRequest.Types.SortOrder.Descend : RangeRequest.Types.SortOrder.None;
        }

        if (random.Chance(0.1))
            range.MinModRevision = world.HighestRevision / 2;
        return range;
    }

    /// <summary>Its reads stand before, between and after its writes, so each sees another state.</summary>
    private TxnRequest Transaction()
    {
        int first = random.Next(Keys);
        int count = Math.Min(random.Next(1, 9), Keys - first);
        TxnRequest request = new() { Success = { Read(), Puts(first, count) } };
        TxnRequest nested = new() { Success = { Read(), new RequestOp { RequestDeleteRange = Deletion(first + count) } } };
        if (random.Chance(0.3))
            request.Success.Add(new RequestOp { RequestTxn = nested });
        request.Success.Add(Read());
        return request;
    }

    private RequestOp Read() => new() { RequestRange = Shaped(Range()) };

    private DeleteRangeRequest Deletion(int first) => new() { Key = Key(first), RangeEnd = Key(first + random.Next(1, 6)), PrevKv = true };

    private IEnumerable<RequestOp> Puts(int first, int count) => Enumerable.Range(first, count).Select(number => new RequestOp { RequestPut = Put(number) });

    /// <summary>The value repeats its unique name, so that any part of it differs from other values.</summary>
    private PutRequest Put(int number)
    {
        string name = string.Create(CultureInfo.InvariantCulture, $"{port.Number}-{_values++} ");
        int drawn = random.Next(ValueBytesMax);
        int bytes = drawn % ValuesPerPod == 0 ? drawn * PodFactor : drawn;
        string value = string.Concat(Enumerable.Repeat(name, 1 + bytes / name.Length));
        return new PutRequest { Key = Key(number), Value = ByteString.CopyFromUtf8(value), PrevKv = random.Chance(0.5) };
    }
}
