using Tenet.Archive;
using Tenet.TestSupport.Stores;
using static Tenet.Utl.Tests.Stores.StoreCalling;

namespace Tenet.Utl.Tests.Azure;

/// <summary>Refusals, spoilt answers and immutable containers.</summary>
public sealed class AzureAnswerTests : ContainerTests
{
    private const string Page = "<EnumerationResults><Blobs><Blob><Name>a1</Name></Blob><Blob><Name Encoded=\"true\">a%EF%BF%BF</Name></Blob></Blobs><NextMarker/></EnumerationResults>";

    [Theory]
    [InlineData("")]
    [InlineData("<html><body>Sign in to this network</body></html>")]
    [InlineData("<EnumerationResults/>")]
    [InlineData("<EnumerationResults><Blobs><Blob/></Blobs></EnumerationResults>")]
    [InlineData("<EnumerationResults><Blobs><Blob><Name>b</Name></Blob></Blobs></EnumerationResults>")]
    [InlineData("<!DOCTYPE a [<!ENTITY b 'c'>]><EnumerationResults><Blobs/></EnumerationResults>")]
    public async Task A_spoilt_listing_is_never_taken_for_a_short_one(string spoilt)
    {
        Server.Before = (request, _) => request.Answer(200, spoilt);
        Assert.Contains("(5 attempts): the server's answer is spoilt", await FailureAsync(() => Store(WithKey).List("a", default)));
    }

    [Fact]
    public void A_page_that_is_cut_at_any_byte_loses_no_name()
    {
        AzureStore store = Store(WithKey);
        for (int length = 0; length < Page.Length; length++)
        {
            (string cut, int first) = (Page[..length], Server.Requests.Count + 1);
            Server.Before = (request, number) => request.Answer(200, number == first ? cut : Page);
            Assert.Equal(["a1", "a\uFFFF"], store.List("a", default));
        }
    }

    [Fact]
    public async Task A_login_page_confirms_no_change()
    {
        AzureStore store = Store(WithKey);
        Server.Before = static (request, _) => request.Answer(200, "<html>Sign in</html>");
        Assert.Contains("does not confirm", await FailureAsync(() => store.Write("a", static target => target.WriteByte(1), default)));
        Assert.Contains("does not confirm", await FailureAsync(() => store.Delete("a", default)));
    }

    [Theory]
    [InlineData("ContainerNotFound", "Create the container")]
    [InlineData(null, "without an error of Azure")]
    public async Task Only_a_missing_blob_is_not_found(string? code, string advice)
    {
        AzureStore store = Store(WithKey);
        Server.Before = (request, _) => request.Answer(404, "", code is null ? [] : [$"x-ms-error-code: {code}"]);
        Assert.Contains(advice, await FailureAsync(() => store.Read("a", default)));
        Assert.Contains(advice, await FailureAsync(() => store.Delete("a", default)));
    }

    [Theory]
    [InlineData(503, "ServerBusy", 6)]
    [InlineData(500, "OperationTimedOut", 6)]
    [InlineData(403, "AuthenticationFailed", 1)]
    [InlineData(409, "BlobArchived", 1)]
    public async Task Only_what_may_pass_is_repeated(int status, string code, int attempts)
    {
        Server.Before = (request, _) => FakeAzure.Refuse(request, status, code);
        Assert.Contains($"the server answers {status} {code}: refused. ", await FailureAsync(() => Store(WithKey).Read("a", default)));
        Assert.Equal(attempts, Server.Requests.Count);
    }

    [Fact]
    public void A_download_goes_on_where_its_connection_was_lost()
    {
        Server.Blobs["a"] = Bytes(300_000);
        Server.Before = static (request, _) => request.Cut = 100_000;
        Assert.Equal(Bytes(300_000), Rest(Store(WithKey).Read("a", default)));
        Assert.Equal([null, "bytes=100000-", "bytes=200000-"], Server.Requests.Select(static request => request.Headers["Range"]));
    }

    [Fact]
    public void Two_writers_of_one_name_do_not_mix_their_blocks()
    {
        AzureStore store = Store(WithKey);
        store.Write(
            "a",
            target =>
            {
                target.Write(Bytes(600_000, seed: 1));
                store.Write("a", static other => other.Write(Bytes(600_000, seed: 2)), default);
            },
            default);
        Assert.Equal(Bytes(600_000, seed: 1), Server.Blobs["a"]);
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(100, 1)]
    [InlineData(600_000, 4)]
    public void In_an_immutable_container_a_write_whose_answer_is_lost_counts(int length, int last)
    {
        Server.IsImmutable = true;
        Server.Before = (request, number) => request.InsteadOfAnswer = number == last ? static lost => FakeAzure.Refuse(lost, 500, "OperationTimedOut") : null;
        Store(WithKey).Write("a", target => target.Write(Bytes(length)), default);
        Assert.Equal(Bytes(length), Server.Blobs["a"]);
        Assert.Equal(["PUT", "GET"], Server.Requests.Skip(last).Select(static request => request.Method));
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(99, 0)]
    [InlineData(101, 0)]
    [InlineData(100, 1)]
    [InlineData(600_000, 0)]
    public void An_immutable_blob_with_other_content_confirms_nothing(int length, int seed)
    {
        (Server.IsImmutable, Server.Blobs["a"]) = (true, Bytes(100));
        Assert.Throws<ImmutableObjectException>(() => Store(WithKey).Write("a", target => target.Write(Bytes(length, seed)), default));
    }
}
