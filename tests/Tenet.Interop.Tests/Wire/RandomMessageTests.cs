using System.Text;
using System.Text.RegularExpressions;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Tenet.Foundation.Randomness;
using Tenet.Interop.Tests.Processes;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.State.Mvcc;
using Tenet.TestSupport.Mutation;
using Xunit.Abstractions;

namespace Tenet.Interop.Tests.Wire;

/// <summary>The same bytes to real etcd and to Tenet: messages that no client's library writes mean the same to both, or are refused by both.</summary>
public sealed partial class RandomMessageTests(ITestOutputHelper output)
{
    private const int Messages = 2_000;
    private const string RootPermission = "120508021a0100";
    private const string Ended = "the connection was ended";

    private static readonly string[] Calls =
    [
        "KV/Put", "KV/Put", "KV/Range", "KV/DeleteRange", "KV/Txn", "KV/Txn", "Lease/LeaseGrant", "Lease/LeaseRevoke", "Auth/UserAdd", "Auth/UserGet", "Auth/UserDelete",
        "Auth/UserGrantRole", "Auth/UserRevokeRole", "Auth/RoleAdd", "Auth/RoleGet", "Auth/RoleDelete", "Auth/RoleGrantPermission", "Auth/RoleRevokePermission", "Auth/Authenticate",
        "Cluster/MemberList",
    ];

    [InteropFact]
    [Trait("Run", "Long")]
    public Task Random_messages_mean_the_same() => CompareAsync(1, Messages);

    private async Task CompareAsync(ulong seed, int count)
    {
        SeededRandom random = new(seed);
        StringBuilder differences = new();
        Dictionary<string, int> accepted = [];
        for (int done = 0, life = 0; done < count; life++)
        {
            // Numbers that mean nothing can end etcd (an unknown sort target does), and it would not start again with them in its log.
            Assert.True(life < 10, "etcd ends too often");
            using Scratch scratch = new();
            await using ServerProcess etcd = await ServerProcess.StartAsync(Binaries.NewEtcd, scratch["etcd"]);
            await using ServerProcess subject = await ServerProcess.StartAsync(Binaries.Subject, scratch["subject"]);
            while (done < count && differences.Length < 20_000)
            {
                string call = Calls[random.Next(Calls.Length)];
                MethodDescriptor method = RpcReflection.Descriptor.Services.SelectMany(static service => service.Methods).Single(method => $"{method.Service.Name}/{method.Name}" == call);
                byte[] message = MessageGenerator.Make(random, method.InputType).ToByteArray();
                if (random.Chance(0.7))
                    message = WireMutator.Damage(random, message);
                // Leases that last, under ids that the servers need not choose.
                if (call == "Lease/LeaseGrant")
                    message = [.. message, 0x08, 0x90, 0x1c, 0x10, (byte)random.Next(1, 9)];
                done++;
                if (Record.Exception(() => method.InputType.Parser.ParseFrom(message)) is null && IsMisreadByEtcd(method.InputType.Parser.ParseFrom(message)))
                    continue;
                string[] answers = await Task.WhenAll(AskAsync(etcd, method, message), AskAsync(subject, method, message));
                string what = $"{done} {call} {Convert.ToHexStringLower(message)}";
                Assert.False(answers[1] == Ended, $"{what}: {subject.Log[^Math.Min(subject.Log.Length, 3_000)..]}");
                if (answers[0] == Ended)
                {
                    output.WriteLine($"etcd was ended by {what}: {etcd.Log.Split('\n').FirstOrDefault(static line => line.Contains("panic", StringComparison.Ordinal))}");
                    break;
                }

                if (answers[0] == answers[1])
                    continue;
                string? reason = Reason(method.InputType, message, answers[0], answers[1]);
                if (reason is null)
                    differences.AppendLine($"=== {what}\n--- etcd\n{answers[0]}\n--- {subject.Binary}\n{answers[1]}");
                else
                    accepted[reason] = accepted.GetValueOrDefault(reason) + 1;
            }

            Assert.True(differences.Length == 0, differences.ToString());
            if (done == count)
                Assert.Equal(await StateAsync(etcd), await StateAsync(subject));
        }

        output.WriteLine($"{count} messages; accepted differences: {string.Join("; ", accepted.Select(static one => $"{one.Value} {one.Key}"))}");
    }

    /// <summary>Why a difference is accepted, or null.</summary>
    private static string? Reason(MessageDescriptor type, byte[] message, string etcd, string tenet)
    {
        if (tenet == "3 etcdserver: invalid sort option" && HasUnknownSort(type.Parser.ParseFrom(message)))
            return "3.7 refuses a sort order that there is none; 3.5 takes it for ascending";
        if (etcd == "unreadable" && Beyond32Bits().IsMatch(Convert.ToHexStringLower(message)))
            return "Google.Protobuf drops what a tag or a length has beyond 32 bits; no encoder writes that";
        if (type == AuthRoleGetRequest.Descriptor && tenet == etcd + RootPermission)
            return "3.7 tells of role root that it may do everything; 3.5 tells nothing";
        if (tenet != "unreadable")
            return null;
        InvalidProtocolBufferException? refusal = Record.Exception(() => type.Parser.ParseFrom(message)) as InvalidProtocolBufferException;
        return refusal?.Message switch
        {
            { } text when text.Contains("end-group", StringComparison.Ordinal) => "Google.Protobuf wants a group to be ended by its own number; nobody writes groups",
            { } text when text.Contains("invalid tag", StringComparison.Ordinal) && Beyond32Bits().IsMatch(Convert.ToHexStringLower(message)) => "as above: what is left of such a tag is 0",
            _ => null,
        };
    }

    /// <summary>What etcd answers wrongly, and Tenet does not (docs/compatibility.md). It is not sent, because only one of the two might write.</summary>
    private static bool IsMisreadByEtcd(IMessage? request) => request switch
    {
        RangeRequest range => range is { Limit: > 0, SortOrder: RangeRequest.Types.SortOrder.None, SortTarget: not RangeRequest.Types.SortTarget.Key },
        TxnRequest txn => txn.Compare.Any(static compare => KvValidation.Check(new TxnRequest { Compare = { compare } }, 1) is { } refusal && refusal != EtcdErrors.EmptyKey)
            || txn.Success.Concat(txn.Failure).Any(static operation =>
                operation.RequestRange is { Revision: < 0 } || IsMisreadByEtcd(operation.RequestRange) || IsMisreadByEtcd(operation.RequestTxn)),
        _ => false,
    };

    private static bool HasUnknownSort(IMessage? request) => request switch
    {
        RangeRequest range => !Enum.IsDefined(range.SortOrder) || !Enum.IsDefined(range.SortTarget),
        TxnRequest txn => txn.Success.Concat(txn.Failure).Any(static operation => HasUnknownSort(operation.RequestRange) || HasUnknownSort(operation.RequestTxn)),
        _ => false,
    };

    [GeneratedRegex("^(..)*([89a-f].){4}([89a-f].|[1-7].)")]
    private static partial Regex Beyond32Bits();

    private static async Task<string> StateAsync(ServerProcess server)
    {
        GrpcClient client = server.Client.Grpc;
        AuthUserListResponse users = (await client.CallAsync<AuthUserListResponse>("/etcdserverpb.Auth/UserList", new AuthUserListRequest())).Value;
        AuthRoleListResponse roles = (await client.CallAsync<AuthRoleListResponse>("/etcdserverpb.Auth/RoleList", new AuthRoleListRequest())).Value;
        return $"{await server.Client.SummaryAsync()}\nusers {string.Join(' ', users.Users)}\nroles {string.Join(' ', roles.Roles)}";
    }

    private static async Task<string> AskAsync(ServerProcess server, MethodDescriptor method, byte[] message)
    {
        using HttpRequestMessage request = GrpcClient.Request($"/{method.Service.FullName}/{method.Name}", new ByteArrayContent(GrpcClient.Frame(message)));
        HttpResponseMessage response;
        try
        {
            response = await server.Client.Grpc.Http.SendAsync(request);
        }
        catch (HttpRequestException)
        {
            return Ended;
        }

        using HttpResponseMessage owned = response;
        byte[] answer = await response.Content.ReadAsByteArrayAsync();
        (int status, string text) = GrpcClient.StatusOf(response);
        if (status != 0)
            return text.StartsWith("grpc: error unmarshalling request", StringComparison.Ordinal) ? "unreadable" : $"{status} {text}";
        IMessage reply = method.OutputType.Parser.ParseFrom(answer.AsSpan(5));
        if (method.OutputType.FindFieldByName("header")?.Accessor.GetValue(reply) is ResponseHeader header)
            header.RaftTerm = 0;
        return $"0 {Convert.ToHexStringLower(reply.ToByteArray())}";
    }
}
