using Tenet.Foundation.Binary;

namespace Tenet.Foundation.Tests.Binary;

public sealed class ProtobufReaderTests
{
    [Theory]
    [InlineData("08ac02 1202abcd 1d01020304 210102030405060708", "1=300 2:ABCD 3:01020304 4:0102030405060708", null)]
    [InlineData("0801 80", "1=1", "proto: a field's tag is cut off")]
    [InlineData("0001", "", "proto: illegal tag 0")]
    [InlineData("888080801001", "", "proto: illegal tag 4294967304")]
    [InlineData("0880", "", "proto: field 1 holds a number that is cut off or too long")]
    [InlineData("12ffffffffffffffffff01", "", "proto: field 2 is longer than its message")]
    [InlineData("1d010203", "", "proto: illegal wireType 5")]
    [InlineData("0b0c", "", "proto: illegal wireType 3")]
    public void Fields_are_read_up_to_the_first_bad_one(string hex, string fields, string? problem)
    {
        List<string> read = [];
        ProtobufReader reader = ReaderOf(hex);
        while (reader.Next())
            read.Add(reader.HoldsNumber ? $"{reader.Field}={reader.Number}" : $"{reader.Field}:{Convert.ToHexString(reader.Bytes)}");
        Assert.Equal((fields, problem), (string.Join(' ', read), reader.Malformed));
    }

    [Theory]
    [InlineData("0b 1001 1b1c 0c 0801", 6)]
    [InlineData("0b 1001", 0)]
    [InlineData("0b 1b 0c 1c", 0)]
    [InlineData("0801", 0)]
    public void Only_a_whole_group_is_skipped(string hex, int length)
    {
        ProtobufReader reader = ReaderOf(hex);
        Assert.Equal((length > 0, length), (reader.TrySkipGroup(), reader.End));
    }

    private static ProtobufReader ReaderOf(string hex) => new(Convert.FromHexString(hex.Replace(" ", "", StringComparison.Ordinal)));
}
