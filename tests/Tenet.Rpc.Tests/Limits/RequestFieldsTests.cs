using System.Buffers;
using System.Reflection;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Tenet.Protocol.Accounting;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Rpc.Tests.Limits;

/// <summary>The <c>Nesting</c> of each row in <c>Routes</c> says where its request has nested messages. This compares that with the .proto files.</summary>
public sealed class RequestFieldsTests : ICallOwner
{
    /// <summary>Enough for a put in a transaction in a transaction, and its fields.</summary>
    private const int DepthMax = 6;

    /// <summary>The number 1000 with the value 0, so often that it does not fit into the budget.</summary>
    private static readonly byte[] ManyFields = [.. Enumerable.Repeat<byte[]>([0xc0, 0x3e, 0], 10_000).SelectMany(static field => field)];

    [Fact]
    public void At_every_depth_a_request_is_examined_or_refused()
    {
        FieldDescriptor[] level = [TxnRequest.Descriptor.Fields[TxnRequest.SuccessFieldNumber], RequestOp.Descriptor.Fields[RequestOp.RequestTxnFieldNumber]];
        foreach (int depth in new[] { 45, 50, 51, 55, 499, 500, 501, 600 })
        {
            byte[] request = ManyFieldsAt([.. Enumerable.Repeat(level, depth).SelectMany(static fields => fields)]);
            EtcdError? refusal = RequestFields.Admit<TxnRequest>(new ReadOnlySequence<byte>(request), Call(), isKept: false);
            Assert.Equal(depth <= 500 ? LimitErrors.TooManyFields : ArgumentErrors.NestedTooDeeply, refusal);
        }
    }

    [Fact]
    public void Fields_count_in_every_nested_message_of_every_request_and_not_in_keys_or_values()
    {
        CallAccount call = Call();
        MessageDescriptor[] requests = [.. Requests().Distinct()];
        Assert.Contains(TxnRequest.Descriptor, requests);
        Assert.Empty(
            from request in requests
            let admit = typeof(RequestFields).GetMethod(nameof(RequestFields.Admit))!.MakeGenericMethod(request.ClrType)
            from path in Paths(request, DepthMax)
            let isRefused = ReferenceEquals(LimitErrors.TooManyFields, admit.Invoke(null, [new ReadOnlySequence<byte>(ManyFieldsAt(path)), call, false]))
            where isRefused != (path[^1].FieldType == FieldType.Message)
            select $"{request.Name}.{string.Join('.', path.Select(static field => field.Name))}");
    }

    void ICallOwner.Cut(CallAccount call, EtcdError reason)
    {
    }

    private static IEnumerable<MessageDescriptor> Requests() =>
        from type in typeof(TxnRequest).Assembly.GetTypes()
        let file = type.GetProperty("Descriptor", BindingFlags.Public | BindingFlags.Static)?.GetValue(null) as FileDescriptor
        where file is not null
        from service in file.Services
        from method in service.Methods
        select method.InputType;

    /// <summary>Lists the ways to each field that has a length: messages, texts and bytes.</summary>
    private static IEnumerable<FieldDescriptor[]> Paths(MessageDescriptor message, int depth) =>
        from field in message.Fields.InFieldNumberOrder()
        where depth > 0 && field.FieldType is FieldType.Message or FieldType.String or FieldType.Bytes
        from rest in (field.FieldType == FieldType.Message ? Paths(field.MessageType, depth - 1) : []).Prepend([])
        select (FieldDescriptor[])[field, .. rest];

    private CallAccount Call() =>
        new UsageLedger(1 << 20, TimeSpan.FromSeconds(1), new RecordingLog()).Connect(remote: null, commonName: null, isTls: false, static () => { }).Open(this, null, 0);

    private static byte[] ManyFieldsAt(FieldDescriptor[] path)
    {
        if (path.Length == 0)
            return ManyFields;
        using MemoryStream bytes = new();
        using (CodedOutputStream output = new(bytes, leaveOpen: true))
        {
            output.WriteTag(path[0].FieldNumber, WireFormat.WireType.LengthDelimited);
            output.WriteBytes(ByteString.CopyFrom(ManyFieldsAt(path[1..])));
        }

        return bytes.ToArray();
    }
}
