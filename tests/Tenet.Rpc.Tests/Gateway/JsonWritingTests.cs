using System.Text.Json;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Tenet.Foundation.Randomness;
using Tenet.Json;
using Tenet.Protocol.Authpb;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Mvccpb;
using Tenet.Rpc.Gateway;

namespace Tenet.Rpc.Tests.Gateway;

/// <summary>What an answer looks like (docs/spec/api.md, 4.2).</summary>
public class JsonWritingTests
{
    private static readonly WatchResponse Example = new()
    {
        Header = new ResponseHeader { ClusterId = ulong.MaxValue, Revision = -1 },
        WatchId = 3,
        Canceled = true,
        CancelReason = "a \"b\"\n<\u2028>\u0001é",
        Events =
        {
            new Event { Kv = new KeyValue { Key = ByteString.CopyFromUtf8("foo"), Value = ByteString.CopyFrom(new byte[5000]) } },
            new Event { Type = Event.Types.EventType.Delete, Kv = new KeyValue(), PrevKv = new KeyValue { Lease = 7 } },
            new Event(),
        },
    };

    [Fact]
    public void Names_of_the_protos_numbers_in_quotes_zeros_left_out()
    {
        string zeros = Convert.ToBase64String(new byte[5000]);
        Assert.Equal(
            """{"header":{"cluster_id":"18446744073709551615","revision":"-1"},"watch_id":"3","canceled":true,"cancel_reason":"a \"b\"\n<"""
            + "\u2028>" + """\u0001é","events":[{"kv":{"key":"Zm9v","value":""" + $"\"{zeros}\"" + """}},{"type":"DELETE","kv":{},"prev_kv":{"lease":"7"}},{}]}""",
            GatewayJson.Write(Example));
        Assert.Contains("""<\u2028\u003e""".Replace("<", "\\u003c", StringComparison.Ordinal), GatewayJson.Write(Example, html: true));
    }

    [Fact]
    public void Lists_of_strings_numbers_and_enums()
    {
        Assert.Equal("""{"hash":4294967295}""", GatewayJson.Write(new HashKVResponse { Hash = uint.MaxValue }));
        Assert.Equal(
            """{"members":[{"ID":"1","peerURLs":["a","b"]},{}]}""",
            GatewayJson.Write(new MemberListResponse { Members = { new Member { ID = 1, PeerURLs = { "a", "b" } }, new Member() } }));
        Assert.Equal(
            """{"perm":[{"permType":"READWRITE","key":"YQ=="},{"permType":9}]}""",
            GatewayJson.Write(new AuthRoleGetResponse
            {
                Perm = { new Permission { PermType = Permission.Types.Type.Readwrite, Key = ByteString.CopyFromUtf8("a") }, new Permission { PermType = (Permission.Types.Type)9 } },
            }));
        Assert.Equal(
            """{"responses":[{"response_range":{}},{"response_put":{}}]}""",
            GatewayJson.Write(new TxnResponse { Responses = { new ResponseOp { ResponseRange = new RangeResponse() }, new ResponseOp { ResponsePut = new PutResponse() } } }));
    }

    [Fact]
    public void An_answer_is_the_same_in_whatever_pieces_it_is_written()
    {
        string whole = GatewayJson.Write(Example);
        for (int piece = 1; piece < 40; piece++)
            Assert.Equal(whole, GatewayJson.Write(Example, piece));
    }

    [Fact]
    public void Written_json_can_be_read_again()
    {
        SeededRandom random = new(7);
        for (int i = 0; i < 500; i++)
        {
            byte[] key = new byte[random.Next(50)];
            random.Fill(key);
            RangeResponse message = new() { Count = (long)random.NextUInt64(), More = i % 2 == 0 };
            for (int n = random.Next(4); n > 0; n--)
                message.Kvs.Add(new KeyValue { Key = ByteString.CopyFrom(key), ModRevision = (long)random.NextUInt64() });
            string json = GatewayJson.Write(message, 1 + random.Next(30));
            Assert.Equal(message, GatewayJson.Read<RangeResponse>(json));
        }
    }

    [Fact]
    public void Every_field_of_every_answer_is_written_as_protobufs_own_parser_reads_it()
    {
        IEnumerable<MessageDescriptor> answers = GatewayBindings.ByPath.Values.Select(static method => GatewayBindings.Methods[method].OutputType);
        foreach (IMessage answer in answers.Append(Protocol.Tenetpb.HealthVerdict.Descriptor).Select(static type => Filled(type, depth: 5)))
        {
            Assert.Equal(answer, JsonParser.Default.Parse(GatewayJson.Write(answer), answer.Descriptor));
            Assert.Equal(GatewayJson.Write(answer), GatewayJson.Write(answer, pieceBytes: 1));
        }

        // The console's page sends the members' answers back to be judged.
        IMessage survey = Filled(Protocol.Tenetpb.HealthSurvey.Descriptor, depth: 5);
        Assert.Equal(survey, GatewayJson.Read<Protocol.Tenetpb.HealthSurvey>(GatewayJson.Write(survey)));
    }

    [Fact]
    public void All_messages_have_their_fields_in_the_order_of_their_numbers()
    {
        // What the writer relies on to print fields where etcd prints them.
        foreach (MethodDescriptor method in GatewayBindings.Methods.Values)
            Check(method.OutputType, []);

        static void Check(MessageDescriptor message, HashSet<MessageDescriptor> seen)
        {
            if (!seen.Add(message))
                return;
            int[] numbers = [.. message.Fields.InDeclarationOrder().Select(field => field.FieldNumber)];
            Assert.Equal(numbers.Order(), numbers);
            foreach (FieldDescriptor field in message.Fields.InDeclarationOrder().Where(field => field.FieldType == FieldType.Message))
                Check(field.MessageType, seen);
        }
    }

    [Fact]
    public void Every_method_of_the_protos_has_its_path_but_the_streamed_range_and_Tenets_own_commands()
    {
        Assert.Same(Routes.RangeStream, Assert.Single(Routes.Methods, static route => route is { IsOwn: false, Json: null }));
        Assert.DoesNotContain(Routes.Methods, static route => route is { IsOwn: true, IsRead: false, Json: not null });
        Assert.Equal(51, GatewayBindings.All.Count);
        Assert.All(GatewayBindings.All, binding => Assert.True(GatewayBindings.Methods.ContainsKey(binding.Method), binding.Method));
    }

    [Fact]
    public void The_document_for_generators_is_json_and_whole()
    {
        using JsonDocument document = JsonDocument.Parse(OpenApiDocument.Answer("GET").Body);
        JsonElement schemas = document.RootElement.GetProperty("components").GetProperty("schemas");
        Assert.Equal(GatewayBindings.All.Count, document.RootElement.GetProperty("paths").EnumerateObject().Count());
        string text = document.RootElement.GetRawText();
        foreach (string reference in text.Split("#/components/schemas/").Skip(1).Select(rest => rest[..rest.IndexOf('"', StringComparison.Ordinal)]))
            Assert.True(schemas.TryGetProperty(reference, out _), reference);
        Assert.Equal(405, OpenApiDocument.Answer("POST").Status);
    }

    private static IMessage Filled(MessageDescriptor type, int depth)
    {
        IMessage message = type.Parser.ParseFrom(ByteString.Empty);
        foreach (FieldDescriptor field in type.Fields.InDeclarationOrder().Where(field => depth > 0 || field.FieldType != FieldType.Message))
        {
            object value = field.FieldType switch
            {
                FieldType.Message => Filled(field.MessageType, depth - 1),
                FieldType.Enum => Enum.ToObject(field.EnumType.ClrType, field.EnumType.Values[^1].Number),
                FieldType.Bytes => ByteString.CopyFromUtf8("bytes"),
                FieldType.String => "text",
                FieldType.Bool => true,
                FieldType.Int32 => int.MinValue,
                FieldType.UInt32 => uint.MaxValue,
                FieldType.Int64 => long.MinValue,
                FieldType.UInt64 => ulong.MaxValue,
                _ => throw new NotSupportedException($"the gateway cannot write {field.FullName}"),
            };
            if (field.Accessor.GetValue(message) is System.Collections.IList list)
                Array.ForEach([value, value], item => list.Add(item));
            else
                field.Accessor.SetValue(message, value);
        }

        return message;
    }
}
