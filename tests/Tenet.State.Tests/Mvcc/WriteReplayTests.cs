using Google.Protobuf;
using Tenet.Foundation.Randomness;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.State.Apply;
using Tenet.State.Mvcc;
using static Tenet.State.Tests.Mvcc.StoreFixture;

namespace Tenet.State.Tests.Mvcc;

public sealed class WriteReplayTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_replay_gives_the_response_of_the_write_or_says_that_its_history_is_compacted(ulong seed)
    {
        SeededRandom random = new(seed);
        using StoreFixture store = new();
        List<(RequestOp Write, long Before, IMessage Response)> applied = [];
        while (applied.Count < 300)
        {
            long before = store.Store.CurrentRevision;
            RequestOp write = RandomOperation(random, before, depth: 0);
            if (Execute(store, write) is { } response)
                applied.Add((write, before, response));
        }

        Assert.All(applied, one => Assert.Equal(one.Response, Replay(store, one)));

        long compacted = store.Store.CurrentRevision / 2;
        store.Compact(compacted);
        List<IMessage?> replayed = applied.ConvertAll(one => Replay(store, one));
        Assert.All(applied.Zip(replayed), pair => Assert.True(pair.Second?.Equals(pair.First.Response) ?? pair.First.Before - 1 < compacted));
        Assert.Contains(null, replayed);
        Assert.Contains(applied.Zip(replayed), pair => pair.First.Before < compacted && pair.Second is TxnResponse);
    }

    [Fact]
    public void A_stored_entry_with_an_ID_is_read_by_every_decoder()
    {
        // Version 1 of the note, after a put of "k" = "v" and a header.
        const string Note = "8ac70e1c" + "000102030405060708090a0b0c0d0e0f" + "cbf29ce484222325" + "0000002a";
        byte[] entry = Convert.FromHexString("22060a016b120176" + "a206020807" + Note);
        WriteNote note = new(WriteKey.Of(new UInt128(0x0001020304050607, 0x08090a0b0c0d0e0f), user: null), Fingerprint: 42);
        Assert.Equal(note, WriteNote.Read(entry));
        byte[] written = new byte[WriteNote.Size];
        note.Write(written);
        Assert.Equal(Note, Convert.ToHexStringLower(written));

        PutRequest put = new() { Key = Bytes("k"), Value = Bytes("v") };
        Assert.All([PutEntry.Read(entry), WriteEntry.Read(entry), EntryDecoder.Decode(entry, 1)], request => Assert.Equal(put, request!.Put));
    }

    private static IMessage? Execute(StoreFixture store, RequestOp write) => write switch
    {
        { RequestPut: { } put } => store.Kv.Execute(put).Response,
        { RequestDeleteRange: { } delete } => store.Kv.Execute(delete).Response,
        { RequestTxn: { } txn } when KvValidation.Check(txn, 128) is null => store.Kv.Execute(txn).Response,
        _ => null,
    };

    private static IMessage? Replay(StoreFixture store, (RequestOp Write, long Before, IMessage Response) applied)
    {
        using WriteReplay replay = new(store.Store, applied.Write, applied.Before, applied.Response is TxnResponse { Succeeded: true }, reader: null);
        if (replay.Run().Finish() == LimitErrors.RevisionLost)
            return null;
        using PendingAnswer? rest = replay.TakeRest();
        Assert.Null(rest?.Keep().Finish());
        rest?.Fill();
        return replay.Response;
    }

    private static RequestOp RandomOperation(SeededRandom random, long revision, int depth)
    {
        ByteString Key() => Bytes($"{(char)('a' + random.Next(16))}");
        ByteString End() => random.Next(3) == 0 ? Key() : ByteString.Empty;
        IEnumerable<RequestOp> Branch() => Enumerable.Range(0, random.Next(5)).Select(_ => RandomOperation(random, revision, depth + 1));
        Compare Comparison() => random.Next(2) == 0
            ? new() { Key = Key(), RangeEnd = End(), Target = Compare.Types.CompareTarget.Version, Result = Compare.Types.CompareResult.Less, Version = 3 }
            : new() { Key = Key(), Target = Compare.Types.CompareTarget.Value, Result = Compare.Types.CompareResult.Greater, Value = Bytes("3") };
        return random.Next(depth < 2 ? 9 : 6) switch
        {
            < 3 => new() { RequestPut = new() { Key = Key(), Value = Bytes(new string((char)('0' + random.Next(10)), random.Next(8) == 0 ? 20_000 : 1)), PrevKv = random.Next(2) == 0 } },
            3 => new() { RequestDeleteRange = new() { Key = Key(), RangeEnd = End(), PrevKv = random.Next(2) == 0 } },
            < 6 => new() { RequestRange = new() { Key = Key(), RangeEnd = End(), Limit = random.Next(4), Revision = random.Next(4) == 0 ? revision - 1 : 0 } },
            _ => new() { RequestTxn = new() { Compare = { Enumerable.Range(0, random.Next(3)).Select(_ => Comparison()) }, Success = { Branch() }, Failure = { Branch() } } },
        };
    }
}
