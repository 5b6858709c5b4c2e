using Google.Protobuf;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Server.Tests.Support;

namespace Tenet.Server.Tests;

/// <summary>No other write is applied while a transaction is. So one that would take seconds is refused before it gets into the log.</summary>
public sealed class TransactionWorkTests : IDisposable
{
    private const int Keys = 4_096;

    private static readonly ByteString Large = Utf8("large");

    private readonly TestMember _member = TestMember.Started();

    public TransactionWorkTests()
    {
        for (int first = 0; first < Keys; first += 128)
            Run(new TxnRequest { Success = { Enumerable.Range(first, 128).Select(static i => new RequestOp { RequestPut = TestMember.PutRequest($"k{i:0000}", "v") }) } });
        _member.Put("large", new string('v', 1_000_000));
    }

    public void Dispose() => _member.Dispose();

    [Theory]
    [InlineData("compares of a range")]
    [InlineData("compares of deleted keys")]
    [InlineData("compares of a large value")]
    [InlineData("compares of a range with a large value")]
    [InlineData("deletions of a range")]
    [InlineData("deletions of its own puts")]
    [InlineData("compares on the path that is not taken now")]
    public void A_transaction_that_would_hold_up_all_writes_is_refused_before_it_is_proposed(string kind)
    {
        if (kind == "compares of deleted keys")
            _member.Run(_member.Member.Kv.DeleteRange(Deletion("k", "l").RequestDeleteRange, _member.Call));
        TxnRequest compares = Nest(static _ => Comparing(AllKeys(), 64));
        TxnRequest request = kind switch
        {
            "compares of a large value" => Nest(static _ => Comparing(NotEmpty(ByteString.Empty), 64)),
            "compares of a range with a large value" => Nest(static _ => Comparing(NotEmpty(Utf8("m")), 64)),
            "deletions of a range" => Nest(static _ => Doing(static _ => Deletion("k", "l"))),
            "deletions of its own puts" => new TxnRequest
            {
                Success =
                {
                    new RequestOp { RequestTxn = Nest(static outer => Doing(inner => new RequestOp { RequestPut = TestMember.PutRequest($"n{outer}/{inner}", "") })) },
                    new RequestOp { RequestTxn = Nest(static _ => Doing(static _ => Deletion("n", "o"))) },
                },
            },
            "compares on the path that is not taken now" => new TxnRequest { Failure = { compares.Success } },
            _ => compares,
        };

        ulong applied = _member.Member.Engine.State.AppliedIndex;
        Assert.Equal(ArgumentErrors.TooMuchWork, _member.Refused(() => _member.Member.Kv.Txn(request, _member.Call)));
        Assert.Equal(applied, _member.Member.Engine.State.AppliedIndex);
    }

    [Fact]
    public void The_largest_transactions_without_nesting_are_carried_out()
    {
        RequestOp put = new() { RequestPut = TestMember.PutRequest("done", "") };
        Assert.True(Run(new TxnRequest { Compare = { Comparing(AllKeys(), 128).Compare }, Success = { put } }).Succeeded);
        Assert.True(Run(new TxnRequest { Compare = { Comparing(NotEmpty(Utf8("m")), 128).Compare }, Success = { put } }).Succeeded);
        Assert.Equal(Keys, Run(new TxnRequest { Success = { Enumerable.Repeat(Deletion("k", "l"), 128) } }).Responses[0].ResponseDeleteRange.Deleted);
    }

    [Fact]
    public void Thousands_of_guarded_puts_are_carried_out()
    {
        TxnResponse response = Run(Nest(static outer =>
        {
            TxnRequest part = Doing(inner => new RequestOp { RequestPut = TestMember.PutRequest($"n{outer}/{inner}", "") });
            part.Compare.Add(part.Success.Select(static put => new Compare { Key = put.RequestPut.Key, Version = 0 }));
            return part;
        }));
        Assert.All(response.Responses, static part => Assert.True(part.ResponseTxn.Succeeded));
    }

    private static ByteString Utf8(string text) => ByteString.CopyFromUtf8(text);

    private static Compare AllKeys() => new() { Key = Utf8("k"), RangeEnd = Utf8("l"), Result = Compare.Types.CompareResult.Less, Version = 9 };

    private static Compare NotEmpty(ByteString end) =>
        new() { Key = Large, RangeEnd = end, Target = Compare.Types.CompareTarget.Value, Result = Compare.Types.CompareResult.NotEqual };

    private static RequestOp Deletion(string key, string end) => new() { RequestDeleteRange = new DeleteRangeRequest { Key = Utf8(key), RangeEnd = Utf8(end) } };

    private static TxnRequest Comparing(Compare compare, int times) => new() { Compare = { Enumerable.Repeat(compare, times) } };

    private static TxnRequest Doing(Func<int, RequestOp> operation) => new() { Success = { Enumerable.Range(0, 64).Select(operation) } };

    private static TxnRequest Nest(Func<int, TxnRequest> part) => new() { Success = { Enumerable.Range(0, 60).Select(i => new RequestOp { RequestTxn = part(i) }) } };

    private TxnResponse Run(TxnRequest request) => _member.Run(_member.Member.Kv.Txn(request, _member.Call));
}
