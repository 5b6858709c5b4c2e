using System.Security.Cryptography;
using Google.Protobuf;
using Tenet.Interop.Tests.Processes;
using Tenet.Interop.Tests.Wire;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Interop.Tests.Failover;

[Trait("Run", "Long")]
public sealed class ReplayTests
{
    [InteropFact]
    public async Task Etcd_rebuilds_the_same_database_from_a_log_whose_entries_have_write_IDs()
    {
        using Scratch scratch = new();
        List<byte[]> ids = [];
        string summary;
        await using (ServerProcess tenet = await ServerProcess.StartAsync(Binaries.Subject, scratch["data"]))
        {
            string ticket = (await tenet.Client.Grpc.CallAsync<TicketResponse>("/tenetpb.Once/Ticket", new TicketRequest())).Value.Ticket;
            foreach ((string method, IMessage request) in Writes())
            {
                ids.Add(RandomNumberGenerator.GetBytes(16));
                GrpcResult result = await tenet.Client.Grpc.CallAsync(
                    $"/tenetpb.Once/{method}", GrpcClient.Frame(request), ("tenet-write-id", Convert.ToHexStringLower(ids[^1])), ("tenet-write-ticket", ticket));
                Assert.True(result.Code == StatusCode.Ok, $"{method}: {result}");
            }

            summary = await tenet.Client.SummaryAsync();
            await tenet.KillAsync();
        }

        byte[] log = await File.ReadAllBytesAsync(Assert.Single(Directory.GetFiles(scratch["data/member/wal"], "*.wal")));
        Assert.All(ids, id => Assert.True(log.AsSpan().IndexOf(id) >= 0, "the log lacks an ID"));

        // Without a database, etcd applies every entry itself.
        File.Delete(scratch["data/member/snap/db"]);
        await using ServerProcess etcd = await ServerProcess.StartAsync(Binaries.NewEtcd, scratch["data"]);
        Assert.Equal(summary, await etcd.Client.SummaryAsync());
    }

    private static (string Method, IMessage Request)[] Writes() =>
    [
        ("LeaseGrant", new LeaseGrantRequest { ID = 1, TTL = 600 }),
        ("LeaseGrant", new LeaseGrantRequest { ID = 2, TTL = 600 }),
        ("Put", Put("kept", lease: 1)),
        ("Put", Put("revoked", lease: 2)),
        ("Put", Put("deleted")),
        ("Compact", new CompactionRequest { Revision = 3, Physical = true }),
        ("Txn", new TxnRequest { Success = { new RequestOp { RequestPut = Put("in a transaction") } } }),
        ("DeleteRange", new DeleteRangeRequest { Key = ByteString.CopyFromUtf8("deleted") }),
        ("LeaseRevoke", new LeaseRevokeRequest { ID = 2 }),
    ];

    private static PutRequest Put(string key, long lease = 0) => new() { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFromUtf8("value"), Lease = lease };
}
