using System.Buffers;
using Google.Protobuf;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Etcdserverpb;
using Tenet.State.Apply;

namespace Tenet.State.Tests.Apply;

/// <summary>A write whose values are not copied means what the generated code reads, and has its bytes in the log.</summary>
public sealed class WriteEntryTests
{
    private static readonly RequestHeader Header = new() { ID = ulong.MaxValue, Username = "kube-apiserver", AuthRevision = 9 };

    [Fact]
    public void Any_entry_is_read_as_the_generated_code_reads_it()
    {
        Random random = new(1);
        int read = 0;
        for (int i = 0; i < 5_000; i++)
        {
            InternalRaftRequest request = i % 4 == 0 ? new() { Put = Put(3), Header = Header } : new() { Txn = Update(3), Header = Header };
            byte[] data = Garble(request.ToByteArray(), random);
            if (WriteEntry.Read(data) is not { } found)
                continue;
            read++;
            Assert.Equal(EntryDecoder.Decode(data, 1).ToByteArray(), found.ToByteArray());
        }

        Assert.InRange(read, 500, 4_500);
    }

    [Fact]
    public void Any_request_gets_the_entry_that_the_generated_code_makes()
    {
        Random random = new(2);
        (int inPlace, int apart, int refused) = (0, 0, 0);
        for (int i = 0; i < 2_000; i++)
        {
            ReadOnlySequence<byte> sent = new(Garble(Update(1_100).ToByteArray(), random));
            TxnRequest? expected = TryRead(ProtobufCodec<TxnRequest>.Instance, sent);
            TxnRequest? found = TryRead(ReceivedWrites.Transactions, sent);
            Assert.Equal(expected?.ToByteArray(), found?.ToByteArray());
            Memory<byte> entry = ReceivedWrites.TryEncode(new InternalRaftRequest { Txn = found, Header = Header }, int.MaxValue, noteBytes: 0);
            _ = found is null ? refused++ : entry.IsEmpty ? apart++ : inPlace++;
            if (!entry.IsEmpty)
                Assert.Equal(new InternalRaftRequest { Txn = expected, Header = Header }.ToByteArray(), entry.ToArray());
        }

        Assert.All([inPlace, apart, refused], static count => Assert.InRange(count, 100, 2_000));
    }

    [Fact]
    public void A_request_shares_its_value_with_one_entry_which_never_changes()
    {
        InternalRaftRequest request = Received(Header);
        Memory<byte> entry = ReceivedWrites.TryEncode(request, int.MaxValue, noteBytes: 0);
        byte[] first = request.ToByteArray();
        Assert.True(entry.Span.Overlaps(request.Put.Value.Span));
        Assert.True(entry.Span.Overlaps(EntryDecoder.DecodeInPlace(entry, 1)!.Put.Value.Span));

        request.Header = new RequestHeader { ID = 2 };
        Assert.True(ReceivedWrites.TryEncode(request, int.MaxValue, noteBytes: 0).IsEmpty);
        Assert.Equal(first, entry.ToArray());
    }

    [Fact]
    public void An_entry_that_does_not_fit_is_left_to_the_usual_encoder()
    {
        int size = Received(Header).CalculateSize();
        Assert.Equal(size + 20, ReceivedWrites.TryEncode(Received(Header), size, noteBytes: 20).Length);
        Assert.True(ReceivedWrites.TryEncode(Received(Header), size - 1, noteBytes: 0).IsEmpty);
        Assert.True(ReceivedWrites.TryEncode(Received(Header), size, noteBytes: 500).IsEmpty);
        Assert.True(ReceivedWrites.TryEncode(Received(new RequestHeader { Username = new string('u', 500) }), int.MaxValue, noteBytes: 0).IsEmpty);
    }

    private static InternalRaftRequest Received(RequestHeader header) =>
        new() { Put = ReceivedWrites.Puts.Read(new ReadOnlySequence<byte>(Put(15_000).ToByteArray())), Header = header };

    private static TxnRequest? TryRead(IMessageCodec<TxnRequest> codec, ReadOnlySequence<byte> bytes)
    {
        try
        {
            return codec.Read(bytes);
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }

    /// <summary>Changes bytes near both ends, where the fields are.</summary>
    private static byte[] Garble(byte[] whole, Random random)
    {
        byte[] data = [.. whole, .. random.Next(8) == 0 ? whole : []];
        for (int changes = random.Next(3); changes > 0; changes--)
        {
            int distance = random.Next(Math.Min(data.Length, 50));
            data[random.Next(2) == 0 ? distance : data.Length - 1 - distance] = (byte)random.Next(random.Next(2) == 0 ? 32 : 256);
        }

        return data;
    }

    private static PutRequest Put(int valueBytes) => new() { Key = ByteString.CopyFromUtf8("k"), Value = ByteString.CopyFromUtf8(new string('v', valueBytes)), Lease = 7 };

    private static TxnRequest Update(int valueBytes)
    {
        RequestOp get = new() { RequestRange = new RangeRequest { Key = ByteString.CopyFromUtf8("k") } };
        return new TxnRequest
        {
            Compare = { new Compare { Key = ByteString.CopyFromUtf8("k"), Target = Compare.Types.CompareTarget.Mod, ModRevision = 5 } },
            Success = { get, new RequestOp { RequestPut = Put(valueBytes) }, get, new RequestOp { RequestPut = Put(1) } },
            Failure = { get },
        };
    }
}
