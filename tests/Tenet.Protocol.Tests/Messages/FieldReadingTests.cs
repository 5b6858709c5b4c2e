using System.Collections;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Protocol.Tests.Messages;

/// <summary>Every field of every message is read as etcd reads it, where Google.Protobuf by itself does not.</summary>
public class FieldReadingTests
{
    private static readonly byte[] Latin1 = [(byte)'M', 0xfc, (byte)'l', 0xff, 0xc3, 0xa4, 0xed, 0xa0, 0x80];

    private static readonly IEnumerable<FieldDescriptor> Fields =
        [.. typeof(PutRequest).Assembly.GetTypes()
            .Where(static type => typeof(IMessage).IsAssignableFrom(type) && !type.IsAbstract)
            .SelectMany(static type => ((IMessage)Activator.CreateInstance(type)!).Descriptor.Fields.InDeclarationOrder())];

    [Fact]
    public void Texts_are_bytes()
    {
        int texts = 0;
        foreach (FieldDescriptor field in Fields.Where(static field => field.FieldType == FieldType.String))
        {
            byte[] wire = Field(field.FieldNumber, 2, [(byte)Latin1.Length, .. Latin1]);
            IMessage message = Parse(field, wire);
            Assert.True(wire.AsSpan().SequenceEqual(message.ToByteArray()), $"{field.FullName} is written as {Convert.ToHexString(message.ToByteArray())}");
            Assert.Equal(wire.Length, message.CalculateSize());
            object value = field.Accessor.GetValue(message);
            Assert.Equal("M\uDCFCl\uDCFFä\uDCED\uDCA0\uDC80", field.IsRepeated ? ((IList)value)[0] : value);
            Assert.Contains("M\uFFFDl", message.ToString(), StringComparison.Ordinal);
            texts++;
        }

        Assert.True(texts > 60, $"{texts} fields");
    }

    [Fact]
    public void A_field_of_another_wire_type_is_refused_and_an_unknown_one_kept()
    {
        // Raft's messages have a reader of their own.
        foreach (FieldDescriptor field in Fields.Where(static field => field.File.Package != "raftpb"))
        {
            byte[] wrong = Field(field.FieldNumber, 5, [1, 2, 3, 4]);
            Assert.Throws<InvalidProtocolBufferException>(() => Parse(field, wrong));
            byte[] unknown = Field(77_777, 5, [1, 2, 3, 4]);
            Assert.Equal(unknown, Parse(field, unknown).ToByteArray());
        }
    }

    [Fact]
    public void The_last_value_of_a_oneof_wins_and_other_message_fields_are_merged()
    {
        // Two puts in one operation: {key: a, value: b}, then {key: c}.
        RequestOp operation = RequestOp.Parser.ParseChecked([0x12, 6, 0x0a, 1, (byte)'a', 0x12, 1, (byte)'b', 0x12, 3, 0x0a, 1, (byte)'c']);
        Assert.Equal(new PutRequest { Key = ByteString.CopyFromUtf8("c") }, operation.RequestPut);

        PutResponse response = PutResponse.Parser.ParseChecked([0x0a, 2, 0x08, 1, 0x0a, 2, 0x18, 2]);
        Assert.Equal(new ResponseHeader { ClusterId = 1, Revision = 2 }, response.Header);
    }

    [Theory]
    [InlineData(49, true)]
    [InlineData(50, true)]
    [InlineData(127, true)]
    [InlineData(499, true)]
    [InlineData(501, false)]
    [InlineData(100_000, false)]
    public void Transactions_are_nested_as_deep_as_etcd_takes_them(int levels, bool readable)
    {
        byte[] wire = Nested(levels);
        if (!readable)
        {
            Assert.Throws<InvalidProtocolBufferException>(() => TxnRequest.Parser.ParseChecked(wire));
            return;
        }

        TxnRequest request = TxnRequest.Parser.ParseChecked(wire);
        Assert.Equal(wire, request.ToByteArray());
        Assert.Throws<InvalidProtocolBufferException>(() => TxnRequest.Parser.ParseChecked(wire.AsSpan(0, wire.Length - 1)));
        Assert.Throws<InvalidProtocolBufferException>(() => TxnRequest.Parser.ParseChecked([.. wire, 0x0c]));
    }

    /// <summary>A put in so many transactions, one in the other.</summary>
    private static byte[] Nested(int levels)
    {
        List<byte> reversed = new();
        void Wrap(byte tag)
        {
            byte[] length = new byte[CodedOutputStream.ComputeLengthSize(reversed.Count)];
            new CodedOutputStream(length).WriteLength(reversed.Count);
            reversed.AddRange(length.Reverse());
            reversed.Add(tag);
        }

        reversed.AddRange([(byte)'k', 1, 0x0a]);
        Wrap(0x12);
        Wrap(0x12);
        for (int i = 0; i < levels; i++)
        {
            Wrap(0x22);
            Wrap(0x12);
        }

        reversed.Reverse();
        return [.. reversed];
    }

    private static IMessage Parse(FieldDescriptor field, byte[] wire) => field.ContainingType.Parser.ParseFrom(wire);

    private static byte[] Field(int number, int wireType, byte[] content)
    {
        uint tag = (uint)(number << 3 | wireType);
        byte[] bytes = new byte[CodedOutputStream.ComputeUInt32Size(tag)];
        new CodedOutputStream(bytes).WriteTag(tag);
        return [.. bytes, .. content];
    }
}
