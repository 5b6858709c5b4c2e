using Google.Protobuf;
using Tenet.Foundation.Randomness;
using Tenet.Raft.Wire;
using Proto = Tenet.Protocol.Raftpb;

namespace Tenet.Raft.Tests.Wire;

public sealed class MessageCodecTests
{
    [Fact]
    public void Every_kind_is_written_with_exactly_the_fields_that_etcd_assigns_whatever_form_it_was_read_from()
    {
        SeededRandom random = new(11);
        for (int round = 0; round < 4000; round++)
        {
            Proto.MessageType kind = GeneratedMessages.Kinds[round % GeneratedMessages.Kinds.Length];
            Proto.Message full = GeneratedMessages.Random(random, kind, everyField: random.Chance(0.3));
            Message read = RaftCodec.ReadMessage(full.ToByteArray());
            byte[] expected = GeneratedMessages.Assigned(full).ToByteArray();
            Assert.Equal(expected.Length, RaftCodec.SizeOf(read));
            Assert.Equal(Convert.ToHexString(expected), Convert.ToHexString(RaftCodec.ToBytes(read)));
        }
    }

    [Fact]
    public void A_term_only_append_response_survives_a_round_trip()
    {
        var read = (AppendResponse)RaftCodec.ReadMessage(RaftCodec.ToBytes(new AppendResponse(1, 2, 7, 0) { OnlyTerm = true }));
        Assert.True(read.OnlyTerm);
        Assert.Equal("0804100118022007", Convert.ToHexStringLower(RaftCodec.ToBytes(read)));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(10)]
    [InlineData(11)]
    [InlineData(12)]
    [InlineData(19)]
    [InlineData(20)]
    [InlineData(21)]
    [InlineData(22)]
    [InlineData(23)]
    [InlineData(24)]
    [InlineData(1000000)]
    public void A_kind_that_peers_do_not_send_is_read_as_foreign(int number)
    {
        var read = Assert.IsType<ForeignMessage>(RaftCodec.ReadMessage(
            new Proto.Message { Type = (Proto.MessageType)number, To = 1, From = 2, Term = 3 }.ToByteArray()));
        Assert.Equal(number, read.Number);
    }

    [Fact]
    public void An_append_whose_entries_do_not_follow_each_other_is_refused()
    {
        Entry[] entries = [new Entry(3, 11, EntryType.Normal, default), new Entry(3, 13, EntryType.Normal, default)];
        AppendEntries append = new(1, 2, 3, 3, 10, entries, 0);
        Assert.Throws<RaftWireException>(() => RaftCodec.ReadMessage(RaftCodec.ToBytes(append)));
    }

    [Fact]
    public void Broken_bytes_are_refused_or_read_as_the_generated_code_reads_them()
    {
        SeededRandom random = new(12);
        int refused = 0;
        int read = 0;
        int stricter = 0;
        for (int round = 0; round < 6000; round++)
        {
            Proto.MessageType kind = GeneratedMessages.Kinds[round % GeneratedMessages.Kinds.Length];
            byte[] bytes = Broken(random, GeneratedMessages.Random(random, kind, everyField: random.Chance(0.5)).ToByteArray());
            Proto.Message? expected = Parse(bytes);
            Message? message = Read(bytes);
            if (message is null)
            {
                refused++;
                // The generated code lets field 0 and lengths beyond 32 bits pass, which etcd's does not.
                stricter += expected is null || HasGap(expected) ? 0 : 1;
                continue;
            }

            read++;
            // Responses are local: here they are passed over like any unknown field, not looked into.
            if (expected is null && HasResponses(bytes))
                continue;
            Assert.True(expected is not null, Convert.ToHexString(bytes));
            if (message is ForeignMessage)
                Assert.DoesNotContain(expected.Type, GeneratedMessages.Kinds);
            else
                Assert.Equal(GeneratedMessages.Assigned(expected).ToByteArray(), RaftCodec.ToBytes(message));
        }

        Assert.True(refused > 500 && read > 500 && stricter < 30, $"{refused} refused, {stricter} of them alone, {read} read");
    }

    [Fact]
    public void Bytes_cut_short_anywhere_are_refused_or_end_between_two_fields()
    {
        byte[] bytes = GeneratedMessages.Random(new SeededRandom(13), Proto.MessageType.MsgReadIndexResp, everyField: true).ToByteArray();
        for (int length = 0; length < bytes.Length; length++)
        {
            byte[] cut = bytes[..length];
            Assert.Equal(Parse(cut) is null, Read(cut) is null);
        }
    }

    private static byte[] Broken(SeededRandom random, byte[] bytes)
    {
        switch (random.Next(4))
        {
            case 0:
                return bytes[..random.Next(bytes.Length)];
            case 1:
                bytes[random.Next(bytes.Length)] ^= (byte)(1 << random.Next(8));
                return bytes;
            case 2:
                byte[] more = new byte[random.Next(1, 12)];
                random.Fill(more);
                return [.. bytes, .. more];
            default:
                int at = random.Next(bytes.Length);
                return [.. bytes[..at], .. bytes[(at + 1)..]];
        }
    }

    private static bool HasResponses(byte[] bytes)
    {
        WireReader reader = new(bytes);
        while (reader.Next())
        {
            if (reader.Field == Proto.Message.ResponsesFieldNumber)
                return true;
        }

        return false;
    }

    private static bool HasGap(Proto.Message message)
    {
        if (message.Type != Proto.MessageType.MsgApp)
            return false;
        for (int i = 0; i < message.Entries.Count; i++)
        {
            if (message.Entries[i].Index != unchecked(message.Index + 1 + (ulong)i))
                return true;
        }

        return false;
    }

    private static Proto.Message? Parse(byte[] bytes)
    {
        try
        {
            return Proto.Message.Parser.ParseFrom(bytes);
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }

    private static Message? Read(byte[] bytes)
    {
        try
        {
            return RaftCodec.ReadMessage(bytes);
        }
        catch (RaftWireException)
        {
            return null;
        }
    }
}
