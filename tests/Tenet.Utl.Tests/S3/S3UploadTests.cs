using Tenet.Archive;
using static Tenet.Utl.Tests.Stores.StoreCalling;

namespace Tenet.Utl.Tests.S3;

public sealed class S3UploadTests : BucketTests
{
    [Theory]
    [InlineData(100)]
    [InlineData(256 << 10)]
    [InlineData(600_000)]
    public void A_bucket_with_Object_Lock_takes_objects_and_parts(int length)
    {
        Store().Write("a", target => Array.ForEach([.. Bytes(length).Chunk(7_000)], piece => target.Write(piece)), default);
        Assert.Equal(Bytes(length), Server.Objects["a"]);
        Assert.DoesNotContain(Server.Requests, static request => request.Headers["x-amz-checksum-crc32"] is not null);
    }

    [Theory]
    [InlineData(100, 1)]
    [InlineData(600_000, 1)]
    [InlineData(600_000, 3)]
    public async Task An_upload_that_gets_no_answer_is_sent_again(int length, int hanging)
    {
        Server.Before = (request, number) =>
        {
            request.Body();
            if (number == hanging)
                request.Hang();
        };
        await RunAsync(() => Store(Hasty).Write("a", target => target.Write(Bytes(length)), default));
        Assert.Equal(Bytes(length), Server.Objects["a"]);
    }

    [LinuxFact]
    public async Task A_slow_upload_is_not_cut_off()
    {
        // At this rate, the buffer that Linux gives a socket by itself takes longer than the limit to have room again.
        byte[] content = Bytes(5 << 20);
        Server.Before = static (request, _) => request.Body(pause: TimeSpan.FromMilliseconds(25));
        await RunAsync(() => Store(Hasty with { PartBytes = 16 << 20 }).Write("a", target => target.Write(content), default));
        Assert.Single(Server.Requests);
    }

    [Theory]
    [InlineData("PUT")]
    [InlineData("POST")]
    public async Task The_store_has_more_time_to_save_a_large_part_and_to_join_parts(string method)
    {
        Server.Before = (request, _) =>
        {
            request.Body();
            if (request.Method == method && request.Query["uploadId"] is not null)
                request.Pause(Hasty.Silence * 1.5);
        };
        await RunAsync(() => Store(Hasty with { PartBytes = 1 << 20 }).Write("a", static target => target.Write(Bytes(1 << 20)), default));
        Assert.Single(Server.Requests, request => request.Method == method && request.Query["uploadId"] is not null);
    }

    [Fact]
    public void An_error_after_a_status_of_200_is_not_taken_for_success()
    {
        Server.Before = static (request, number) =>
        {
            if (number == 4)
                request.Refuse(200, "InternalError");
        };
        Store().Write("a", static target => target.Write(Bytes(300_000)), default);
        Assert.Equal(Bytes(300_000), Server.Objects["a"]);
    }

    [Fact]
    public void An_upload_that_fails_is_aborted()
    {
        S3Store store = Store();
        Server.Before = static (request, _) =>
        {
            if (request.Query["partNumber"] == "2")
                request.Refuse(403, "QuotaExceeded");
        };
        Assert.Contains("403 QuotaExceeded", Assert.Throws<IOException>(() => store.Write("a", static target => target.Write(Bytes(600_000)), default)).Message);
        Assert.Equal("DELETE", Server.Requests.Last().Method);
        Assert.Empty(Server.Objects);
    }
}
