using System.Text;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Client.Tests;

/// <summary>What a program reads that prints the client's answers.</summary>
public sealed class PrintedTests
{
    [Theory]
    [InlineData("hello", "hello")]
    [InlineData("grüß 你好 🙂", "grüß 你好 🙂")]
    [InlineData("two\nlines", "two\\nlines")]
    [InlineData("\e]0;owned\a", "\\x1b]0;owned\\x07")]
    [InlineData("\u009b2J", "\\xc2\\x9b2J")]
    public void Keys_and_values_are_printed_with_control_characters_escaped(string value, string printed)
    {
        Assert.Equal(printed, PrintedBytes.Of(Encoding.UTF8.GetBytes(value)));
        Assert.Equal($"{printed} = {printed}", Item(value, value).ToString());
        Assert.Equal($"Put {printed} = {printed}", new WatchEvent(WatchEventKind.Put, Item(value, value), null).ToString());
        Assert.Equal($"Delete {printed}", new WatchEvent(WatchEventKind.Delete, Item(value, ""), null).ToString());
        Assert.Equal($"1 keys at revision 3: {printed} = {printed}", new RangeResult(3, [Item(value, value)], 1, false).ToString());
    }

    [Fact]
    public void Other_bytes_are_printed_as_numbers_and_long_values_in_part()
    {
        Assert.Equal("\\xff\\x00a", PrintedBytes.Of([0xff, 0, (byte)'a']));
        Assert.Equal(new string('x', 256) + "… (1000000 bytes)", PrintedBytes.Of(Encoding.UTF8.GetBytes(new string('x', 1_000_000))));
    }

    [Fact]
    public void Ranges_say_what_they_hold()
    {
        Assert.Equal("a", KeyRange.Single("a").ToString());
        Assert.Equal("config/*", KeyRange.Prefix("config/").ToString());
        Assert.Equal("*", KeyRange.All.ToString());
        Assert.Equal("*", KeyRange.Prefix("").ToString());
        Assert.Equal("[a, …)", KeyRange.From("a").ToString());
        Assert.Equal("[a, c)", KeyRange.Between("a", "c").ToString());
    }

    [Fact]
    public void Answers_say_what_they_hold()
    {
        TxnResponse answer = new() { Header = new ResponseHeader { Revision = 7 }, Succeeded = true };
        answer.Responses.Add(new ResponseOp { ResponsePut = new PutResponse() });
        answer.Responses.Add(new ResponseOp { ResponseRange = new RangeResponse { Kvs = { new Protocol.Mvccpb.KeyValue { Key = Bytes.Of("a"), Value = Bytes.Of("1") } } } });
        answer.Responses.Add(new ResponseOp { ResponseDeleteRange = new DeleteRangeResponse { Deleted = 2 } });
        Assert.Equal("succeeded at revision 7: put; read a = 1; deleted 2 keys", TxnResult.From(answer).ToString());
        Assert.Equal("1 keys deleted at revision 7: a = 1", new DeleteResult(7, 1, [Item("a", "1")]).ToString());
        Assert.Equal("1 changes up to revision 7: Delete a", new WatchBatch(7, [new WatchEvent(WatchEventKind.Delete, Item("a", ""), null)]).ToString());
        Assert.Equal("lease ff ends in 3 s of 10 s: a", new LeaseStatus(255, TimeSpan.FromSeconds(10), TimeSpan.FromSeconds(3), [new([(byte)'a'])]).ToString());
    }

    private static KeyValue Item(string key, string value) => new(new() { Key = Bytes.Of(key), Value = Bytes.Of(value) });
}
