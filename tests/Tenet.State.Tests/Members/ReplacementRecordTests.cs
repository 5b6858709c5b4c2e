using Tenet.State.Members;

namespace Tenet.State.Tests.Members;

/// <summary>A stored sample of the record of a replacement (docs/spec/healing.md). Every later version must read it.</summary>
public sealed class ReplacementRecordTests
{
    private static ReadOnlySpan<byte> Sample => """{"version":1,"members":2,"removed":1,"successor":{"id":171,"peerURLs":["http://n3:2380"]}}"""u8;

    [Fact]
    public void Version_1_is_read_and_written()
    {
        ReplacementRecord record = ReplacementRecord.Read(Sample)!;
        Assert.Equal((2, 1, 171UL, "http://n3:2380"), (record.Members, record.Removed, record.Successor.Id, record.Successor.PeerUrls.Single()));
        Assert.Equal(Sample.ToArray(), record.ToBytes());
    }

    [Theory]
    [InlineData("removed")]
    [InlineData("{")]
    [InlineData("""{"version":2}""")]
    public void Any_other_value_permits_nothing(string value) => Assert.Null(ReplacementRecord.Read(System.Text.Encoding.UTF8.GetBytes(value)));
}
