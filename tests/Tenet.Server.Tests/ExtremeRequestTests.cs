using System.Collections;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Tenet.Bolt;
using Tenet.Foundation.Files.Simulation;
using Tenet.Foundation.Randomness;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Server.Services;
using Tenet.Server.Tests.Support;
using Tenet.State.Auth;

namespace Tenet.Server.Tests;

/// <summary>
/// Whatever a client asks for is carried out or refused. No request may be taken and then stop the member that applies it, which would stop
/// again at each start, and the whole cluster with it.
/// </summary>
public class ExtremeRequestTests
{
    private static readonly string[] Texts =
    [
        "", "root", "a", "\0", "a/b\n", "M\uDCFCller", "http://127.0.0.1:1", "http://\uDCFC:1", "3.6.0", "3.6", "99.99.99", "-1", "bm90IGEgaGFzaA==",
        new('n', BoltLimits.KeyBytesMax), new('n', BoltLimits.KeyBytesMax + 1), new('ü', BoltLimits.KeyBytesMax / 2 + 1),
    ];

    private static readonly ByteString[] Bytes =
    [
        ByteString.Empty, ByteString.CopyFrom(0), ByteString.CopyFromUtf8("a"), ByteString.CopyFromUtf8("z"), ByteString.CopyFrom(0xff),
        ByteString.CopyFrom(new byte[BoltLimits.KeyBytesMax + 1]),
    ];

    private static readonly long[] Numbers = [0, 1, 2, -1, 7, 1000, int.MaxValue, 9_000_000_000, 9_000_000_001, long.MaxValue, long.MinValue];

    private const int RequestsPerMethod = 120;

    public static TheoryData<string> Methods
    {
        get
        {
            using TestMember member = TestMember.Started();
            return [.. ServiceMethods.Of(member.Member)
                .Where(static method => method.GetType().GetGenericTypeDefinition() == typeof(UnaryMethod<,>) && !method.Endless)
                .Select(static method => method.Path)];
        }
    }

    [Theory]
    [MemberData(nameof(Methods))]
    public void A_request_is_carried_out_or_refused_and_the_member_starts_again(string path)
    {
        TestMember member = TestMember.Started(configure: Options);
        foreach (string name in new[] { "root", "a" })
        {
            member.Run(member.Member.Auth.RoleAdd(new AuthRoleAddRequest { Name = name }, member.Call));
            member.Run(member.Member.Auth.UserAdd(new AuthUserAddRequest { Name = name, Options = new() { NoPassword = true } }, member.Call));
            member.Run(member.Member.Auth.UserGrantRole(new AuthUserGrantRoleRequest { User = name, Role = name }, member.Call));
        }

        member.Put("a", "1");
        dynamic method = ServiceMethods.Of(member.Member).Single(one => one.Path == path);
        MessageDescriptor type = ((IMessage)Activator.CreateInstance(method.GetType().GetGenericArguments()[0])).Descriptor;
        SeededRandom random = new(1);
        for (int i = 0; i < RequestsPerMethod; i++)
            Ask(member, method, (dynamic)Extreme(random, type));

        // After a crash at once all of it is in the log, and little in the database. What was applied is stored soon afterwards.
        SimFileSystem disk = member.Disk.Crash(random);
        member.RunFor(TimeSpan.FromSeconds(1));
        TestMember again = TestMember.Started(disk, Options);
        again.RunFor(TimeSpan.FromSeconds(1));
        Assert.Equal(StateOf(member), StateOf(again));
    }

    [Fact]
    public void Transactions_are_nested_as_deep_as_operations_are_allowed()
    {
        TestMember member = TestMember.Started();
        Assert.Equal(EtcdErrors.TooManyOps, member.Refused(() => member.Member.Kv.Txn(Nested(128), member.Call)));
        TxnResponse response = member.Run(member.Member.Kv.Txn(Nested(127), member.Call));
        Assert.Equal(response, TxnResponse.Parser.ParseChecked(response.ToByteArray()));
        Assert.Equal("v", TestMember.Started(member.Disk.Crash(new SeededRandom(1))).Get("k"));
    }

    /// <summary>A put in so many transactions, one in the other.</summary>
    private static TxnRequest Nested(int levels)
    {
        TxnRequest request = new() { Success = { new RequestOp { RequestPut = TestMember.PutRequest("k", "v") } } };
        for (int i = 0; i < levels; i++)
            request = new TxnRequest { Success = { new RequestOp { RequestTxn = request } } };
        return request;
    }

    private static MemberOptions Options(MemberOptions options) => options with { BcryptCost = 4 };

    private static void Ask<TRequest, TResponse>(TestMember member, UnaryMethod<TRequest, TResponse> method, TRequest request)
        where TRequest : class
        where TResponse : class
    {
        try
        {
            (member.Run(method.Handler(request, member.Call)) as IDisposable)?.Dispose();
        }
        catch (RefusalException)
        {
            // An explicit refusal is fine.
        }
    }

    private static string StateOf(TestMember member)
    {
        AuthView users = member.Member.Engine.Requests.Access.View;

        // Only root may ask for the hash once users are asked for.
        string keys = users.Enabled ? "" : $"{member.Run(member.Member.Maintenance.HashKv(new HashKVRequest(), member.Call)).Hash:x}";
        return string.Join('\n',
            [$"keys {keys}", $"auth {users.Enabled} {users.Revision}", .. users.UserNames.Select(name => $"{users.FindUser(name)}"), .. users.RoleNames.Select(name => $"{users.FindRole(name)}")]);
    }

    private static IMessage Extreme(SeededRandom random, MessageDescriptor type, int depthLeft = 4)
    {
        IMessage message = type.Parser.ParseFrom(ByteString.Empty);
        foreach (FieldDescriptor field in type.Fields.InDeclarationOrder())
        {
            if (random.Chance(0.3) || (field.FieldType == FieldType.Message && depthLeft == 0))
                continue;
            if (!field.IsRepeated)
                field.Accessor.SetValue(message, Value(random, field, depthLeft));
            else if (field.Accessor.GetValue(message) is IList list)
                list.Add(Value(random, field, depthLeft));
        }

        // A second voter that never starts would cost the quorum.
        if (message is MemberAddRequest add)
            add.IsLearner = true;
        return message;
    }

    private static object Value(SeededRandom random, FieldDescriptor field, int depthLeft)
    {
        long number = Numbers[random.Next(Numbers.Length)];
        return field.FieldType switch
        {
            FieldType.Message => Extreme(random, field.MessageType, depthLeft - 1),
            FieldType.String => Texts[random.Next(Texts.Length)],
            FieldType.Bytes => Bytes[random.Next(Bytes.Length)],
            FieldType.Bool => random.Chance(0.5),
            FieldType.Enum => Enum.ToObject(field.EnumType.ClrType, (int)number),
            FieldType.Int64 => number,
            FieldType.UInt64 => (ulong)number,
            FieldType.Int32 => (int)number,
            FieldType.UInt32 => (uint)number,
            FieldType other => throw new NotSupportedException($"no value for a field of type {other}"),
        };
    }
}
