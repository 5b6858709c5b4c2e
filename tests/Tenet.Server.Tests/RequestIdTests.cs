using Tenet.Server.Messages;
using Tenet.Server.Requests;

namespace Tenet.Server.Tests;

public sealed class RequestIdTests
{
    [Fact]
    public void Request_identifiers_are_etcds()
    {
        // Recorded: member 822a8f1a5be16697 issued 6697a201ebf2a403 as its third, started at this millisecond.
        RequestIdGenerator ids = new(0x822a8f1a5be16697, DateTimeOffset.FromUnixTimeMilliseconds(1795328570020));
        ids.Next();
        ids.Next();
        Assert.Equal(0x6697a201ebf2a403UL, ids.Next());
        Assert.True(new RequestIdGenerator(ulong.MaxValue, DateTimeOffset.UnixEpoch).NextLeaseId() > 0);
    }

    [Theory]
    [InlineData("220a0a03666f6f1203626172a2060a0882c8cadf9ec0e8cb66", 0x6697a201ebf2a402UL)]
    [InlineData("088182cadf9ec0e8d5241203505554", 0x24aba201ebf28101UL)]
    [InlineData("", 0UL)]
    [InlineData("ffffffffffffffffffffffff", 0UL)]
    [InlineData("22ff01", 0UL)]
    public void The_identifier_of_a_request_is_found_in_its_bytes(string hex, ulong expected) =>
        Assert.Equal(expected, RequestIdReader.Read(Convert.FromHexString(hex)));
}
