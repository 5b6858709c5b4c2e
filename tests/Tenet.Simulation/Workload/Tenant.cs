using System.Globalization;
using Google.Protobuf;
using Tenet.Foundation.Randomness;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Tenetpb;
using Tenet.Simulation.Calls;
using Tenet.Simulation.Checking;
using Tenet.Simulation.Features;
using Tenet.Simulation.Worlds;

namespace Tenet.Simulation.Workload;

/// <summary>A client that fills its prefix with long keys and deletes them again, until the faults end. So it meets quotas and limits, and leaves free pages.</summary>
internal sealed class Tenant(World world, ClientPort port, SeededRandom random)
{
    private const int KeysPerWrite = 4;

    private static readonly ByteString Prefix = ByteString.CopyFromUtf8("t");
    private static readonly ByteString End = ByteString.CopyFromUtf8("u");

    private readonly Session _session = new(world, port, random, TimeSpan.FromSeconds(3));
    private readonly int _keyBytes = world.Plan.Has(Feature.TightMemory) ? 2_000 : 16;
    private readonly int _valueBytes = world.Plan.Has(Feature.Upkeep) && !world.Plan.Has(Feature.TightMemory) ? 2_000 : 16;
    private int _written;

    public PrefixQuota Quota { get; } = new() { Prefix = Prefix, Keys = random.Next(8, 48) };

    public static int KeysAt(KvModel model, long revision) => model.Range(Prefix, End, revision).Count();

    public async Task RunAsync()
    {
        while (!world.FaultMix.IsOver)
        {
            _session.Target = world.PickForClient(random);
            await FillAsync(random.Next(4, 16));
            await _session.CallAsync<DeleteRangeResponse>(new DeleteRangeRequest { Key = Prefix, RangeEnd = End });
            await world.Delay(random.NextDouble() * TimeSpan.FromSeconds(6));
        }
    }

    private async Task FillAsync(int writes)
    {
        for (int i = 0; i < writes; i++)
        {
            long revision = world.HighestRevision;
            if (await _session.CallAsync<TxnResponse>(new TxnRequest { Success = { Enumerable.Range(0, KeysPerWrite).Select(_ => Put()) } }) is not null)
                continue;
            if (Refusals.IsFullPrefix(_session.LastError))
                RequireFullSince(revision);
            return;
        }
    }

    private void RequireFullSince(long first)
    {
        world.Features.Add(FeatureEvent.QuotaRefusals);
        KvModel model = world.Checker!.Reference.Keys;
        if (!Enumerable.Sequence(first, model.Revision, 1).Any(revision => KeysAt(model, revision) + KeysPerWrite > Quota.Keys))
            world.Fail(new Violation(CheckerNames.Features, $"a write was refused for the quota of {Quota.Keys} keys, which it has fitted since revision {first}"));
    }

    private RequestOp Put()
    {
        string key = string.Create(CultureInfo.InvariantCulture, $"t{++_written % 256}").PadRight(_keyBytes, '.');
        string value = string.Create(CultureInfo.InvariantCulture, $"{port.Number}-{_written}").PadRight(_valueBytes, '.');
        return new RequestOp { RequestPut = new PutRequest { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFromUtf8(value) } };
    }
}
