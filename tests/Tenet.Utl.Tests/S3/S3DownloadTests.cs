using Tenet.Archive;
using static Tenet.Utl.Tests.Stores.StoreCalling;

namespace Tenet.Utl.Tests.S3;

public sealed class S3DownloadTests : BucketTests
{
    private readonly byte[] _content = Bytes(300_000);

    public S3DownloadTests() => Server.Objects["a"] = _content;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_download_goes_on_where_its_connection_was_lost_or_stood_still(bool hangs)
    {
        Server.Before = (request, number) => (request.Cut, request.HangsAtCut) = (number == 1 ? 100_000 : null, hangs);
        await RunAsync(() => Assert.Equal(_content, Rest(Store(hangs ? Hasty : Patient).Read("a", default))));
        Assert.Equal("bytes=100000-", Server.Requests.Last().Headers["Range"]);
    }

    [Fact]
    public async Task Any_number_of_lost_connections_is_borne_while_each_brings_something()
    {
        Server.Before = static (request, _) => request.Cut = 10_000;
        await RunAsync(() => Assert.Equal(_content, Rest(Store().Read("a", default))));
    }

    [Fact]
    public async Task A_server_that_ignores_ranges_gives_the_right_bytes()
    {
        Server.IgnoresRanges = true;
        Server.Before = static (request, number) => request.Cut = number == 1 ? 100_001 : null;
        await RunAsync(() => Assert.Equal(_content, Rest(Store().Read("a", default))));
    }

    [Fact]
    public async Task A_download_that_gets_no_further_ends()
    {
        Server.IgnoresRanges = true;
        Server.Before = static (request, _) => request.Cut = 100_000;
        Assert.Contains("(5 attempts): the connection failed", await FailureAsync(() => Rest(Store().Read("a", default))));
    }

    [Fact]
    public async Task A_range_that_leaves_a_gap_is_refused()
    {
        Server.Before = (request, number) =>
        {
            if (number == 1)
                request.Cut = 100_000;
            else
                request.Answer(206, _content[200_000..], "Content-Range: bytes 200000-299999/300000");
        };
        Assert.Contains("sends others", await FailureAsync(() => Rest(Store().Read("a", default))));
    }

    [Theory]
    [InlineData(true, 300_000)]
    [InlineData(false, 300_001)]
    public async Task Two_contents_of_one_name_are_not_spliced(bool tags, int length)
    {
        Server.GivesTags = tags;
        Server.Before = (request, number) =>
        {
            if (number == 1)
                request.Cut = 100_000;
            else
                Server.Objects["a"] = Bytes(length, seed: 1);
        };
        Assert.Contains("was replaced", await FailureAsync(() => Rest(Store().Read("a", default))));
    }

    [Fact]
    public async Task Time_in_which_the_caller_does_not_read_is_not_counted()
    {
        S3Store store = Store(Hasty);
        Stream source = store.Read("a", default);
        Assert.Equal(_content[0], source.ReadByte());

        // Another request shows that the limit has passed.
        Server.Before = static (request, _) => request.Hang();
        await FailureAsync(() => store.List("", default));
        await RunAsync(() => Assert.Equal(_content[1..], Rest(source)));
    }

    [Fact]
    public void An_empty_object_is_read()
    {
        S3Store store = Store();
        store.Write("empty", static _ => { }, default);
        Assert.Empty(Rest(store.Read("empty", default)));
    }

    [Fact]
    public void Only_a_missing_object_is_not_found()
    {
        S3Store store = Store();
        Assert.Throws<FileNotFoundException>(() => store.Read("b", default));
        Server.Before = static (request, _) => request.Refuse(404, "NoSuchBucket");
        Assert.Contains("The bucket does not exist", Assert.Throws<IOException>(() => store.Read("a", default)).Message);
        Server.Before = static (request, _) => request.Refuse(403, "AccessDenied");
        Assert.Contains("s3:GetObject", Assert.Throws<IOException>(() => store.Read("a", default)).Message);
        Assert.Equal(3, Server.Requests.Count);
    }

    [Fact]
    public async Task Many_readers_work_at_once_beside_a_writer_and_keep_their_connections()
    {
        const int Readers = 32;
        for (int i = 0; i < Readers; i++)
            Server.Objects[$"{i}"] = Bytes(500, i);
        using Barrier together = new(Readers);
        Server.Before = (_, number) =>
        {
            if (number <= Readers)
                together.SignalAndWait(Eventually.Limit);
        };
        S3Store store = Store();
        Task Repeated(int times, Action call) => RunAsync(() => Enumerable.Range(0, times).ToList().ForEach(_ => call()));
        Task[] Reading(int times) => [.. Enumerable.Range(0, Readers).Select(i => Repeated(times, () => Assert.Equal(Bytes(500, i), Rest(store.Read($"{i}", default)))))];

        await Task.WhenAll(Reading(1));
        await Task.WhenAll([.. Reading(20), Repeated(20, () => store.List("", default)), Repeated(20, () => store.Write("w", static target => target.WriteByte(1), default))]);
        Assert.InRange(Server.Connections, Readers, 2 * Readers);
    }
}
