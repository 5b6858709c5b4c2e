using System.Globalization;
using Google.Protobuf;
using Tenet.Foundation.Randomness;
using Tenet.Protocol.Authpb;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Space;
using Tenet.Simulation.Calls;
using Tenet.Simulation.Checking;
using Tenet.Simulation.Features;
using Tenet.Simulation.Worlds;

namespace Tenet.Simulation.Workload;

/// <summary>What fills a cluster.</summary>
internal enum Hoard
{
    Keys,
    History,
    Leases,
    Users,
}

/// <summary>A client that writes until the nearest limit refuses it, and never cleans up. That is left to the <see cref="Caretaker"/>.</summary>
internal sealed class Hoarder(World world, ClientPort port, SeededRandom random)
{
    /// <summary>Of its keys and its users.</summary>
    public const string Prefix = "u";

    public const long LeaseSeconds = 86_400;

    /// <summary>More than any limit takes. Upkeep frees history as it comes, so that never ends by itself.</summary>
    private const int WritesMax = 100;

    private const int WriteBytes = 12_000;
    private const int LeasesPerWrite = 64;
    private const int ShortKeysPerWrite = 128;
    private const int FailuresMax = 5;

    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(10);

    private readonly Session _session = new(world, port, random, MaxWait);
    private int _written;

    /// <summary>To be awaited by clients' code.</summary>
    public async Task FillAsync(Hoard hoard)
    {
        for (int writes = 0, failures = 0; writes < WritesMax && failures < FailuresMax && !world.Load.IsStopping; writes++)
        {
            (Hoard written, EtcdError? error) = await WriteAsync(hoard);
            if (Refusals.IsForSpace(error))
            {
                world.Features.Add(FeatureEvent.FillsByKeys + (int)written, writes > failures);
                world.Features.Add(world.Plan.Has(Feature.Upkeep) ? FeatureEvent.FillsWithUpkeep : FeatureEvent.FillsWithoutUpkeep);
                return;
            }

            if (error is null)
                continue;
            failures++;
            _session.Target = world.PickForClient(random);
        }
    }

    /// <summary>It looks which limit is nearest, because each has its own cheapest way.</summary>
    private async Task<(Hoard Written, EtcdError? Error)> WriteAsync(Hoard hoard)
    {
        if (_session.Target is not { IsServing: true, Member: { } member })
            return (hoard, ClientLink.Broken);
        bool isMemory = world.Plan.Has(Feature.TightMemory);

        // A file would take ten thousand leases. So keys take most of it first.
        if (hoard == Hoard.Leases && !isMemory && member.Engine.Space.Decide().Limits.All(static limit => limit.Name == SpaceLimits.Memory || limit.Used + 2 * WriteBytes < limit.Limit))
            hoard = Hoard.Keys;
        return (hoard, await (hoard switch
        {
            Hoard.Leases => GrantAsync(),
            Hoard.Users => AddUserAsync(isMemory ? WriteBytes / 4 : WriteBytes / 2),

            // Short keys take more memory when they are deleted, so the deletions meet a limit too.
            Hoard.Keys when isMemory => PutAsync(ShortKeysPerWrite, 40, 8, deletes: false),
            _ => PutAsync(4, isMemory ? WriteBytes / 4 : 8, isMemory ? 8 : WriteBytes / 4, deletes: hoard == Hoard.History),
        }));
    }

    private async Task<EtcdError?> PutAsync(int keys, int keyBytes, int valueBytes, bool deletes)
    {
        PutRequest[] puts = [.. Enumerable.Range(0, keys).Select(_ => new PutRequest { Key = Next(keyBytes), Value = Next(valueBytes) })];
        await _session.CallAsync<TxnResponse>(new TxnRequest { Success = { puts.Select(static put => new RequestOp { RequestPut = put }) } });
        if (deletes && _session.LastError is null)
            await _session.CallAsync<DeleteRangeResponse>(new DeleteRangeRequest { Key = puts[0].Key, RangeEnd = Next(0) });
        return _session.LastError;
    }

    private async Task<EtcdError?> GrantAsync()
    {
        IEnumerable<LeaseGrantRequest> grants = Enumerable.Range(0, LeasesPerWrite).Select(_ => new LeaseGrantRequest { ID = ((port.Number + 1L) << 32) + ++_written, TTL = LeaseSeconds });
        var outcomes = await Task.WhenAll(grants.Select(grant => port.CallAsync<LeaseGrantResponse>(_session.Target, grant, MaxWait)));
        return outcomes[^1].Error;
    }

    private async Task<EtcdError?> AddUserAsync(int nameBytes)
    {
        AuthUserAddRequest request = new() { Name = Next(nameBytes).ToStringUtf8(), Options = new UserAddOptions { NoPassword = true } };
        return (await port.CallAsync<AuthUserAddResponse>(_session.Target, request, MaxWait)).Error;
    }

    private ByteString Next(int bytes) => ByteString.CopyFromUtf8(string.Create(CultureInfo.InvariantCulture, $"{Prefix}{++_written:00000}").PadRight(bytes, '.'));
}
