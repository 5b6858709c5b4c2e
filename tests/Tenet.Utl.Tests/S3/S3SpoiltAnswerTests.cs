using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using Amazon.Runtime;
using Tenet.Archive;
using Tenet.TestSupport.Stores;
using static Tenet.Utl.Tests.Stores.StoreCalling;

namespace Tenet.Utl.Tests.S3;

/// <summary>Answers with the status 200 that say nothing, and answers that are lost.</summary>
public sealed class S3SpoiltAnswerTests : BucketTests
{
    private const string FirstPage =
        "<ListBucketResult><IsTruncated>true</IsTruncated><NextContinuationToken>t</NextContinuationToken><Contents><Key>a1</Key></Contents></ListBucketResult>";

    private const string LastPage =
        "<?xml version=\"1.0\"?><ListBucketResult><IsTruncated>false</IsTruncated><Contents><Key>a2</Key></Contents><Contents><Key>a3</Key></Contents></ListBucketResult>";

    public static TheoryData<string> SpoiltPages =>
    [
        "",
        "   ",
        "<html><body>Sign in to this network</body></html>",
        "<!DOCTYPE html><html><p>Sign in<br></html>",
        "{}",
        "<ListBucketResult/>",
        "<ListBucketResult><Contents><Key>a2</Key></Contents></ListBucketResult>",
        "<ListBucketResult><IsTruncated/></ListBucketResult>",
        "<ListBucketResult><IsTruncated>perhaps</IsTruncated></ListBucketResult>",
        "<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>",
        "<ListBucketResult><IsTruncated>false</IsTruncated><KeyCount>2</KeyCount><Contents><Key>a2</Key></Contents></ListBucketResult>",
        "<ListBucketResult><IsTruncated>false</IsTruncated><Contents><Size>1</Size></Contents></ListBucketResult>",
        "<ListBucketResult><IsTruncated>false</IsTruncated><Contents><Key>b</Key></Contents></ListBucketResult>",
    ];

    [Theory]
    [MemberData(nameof(SpoiltPages))]
    public async Task A_spoilt_listing_is_asked_for_again_and_never_taken_for_a_short_one(string spoilt)
    {
        S3Store store = Store();
        Server.Before = (request, number) => request.Answer(200, number is 1 or 3 ? spoilt : PageFor(request));
        Assert.Equal(["a1", "a2", "a3"], store.List("a", default));

        Server.Before = (request, _) => request.Answer(200, request.Query["continuation-token"] is null ? FirstPage : spoilt);
        Assert.Contains("(5 attempts): the server's answer is spoilt", await FailureAsync(() => store.List("a", default)));
    }

    [Fact]
    public void A_page_that_is_cut_at_any_byte_loses_no_name()
    {
        S3Store store = Store(Patient with { FirstPause = TimeSpan.Zero });
        for (int length = 0; length < LastPage.Length; length++)
        {
            (string cut, int first) = (LastPage[..length], Server.Requests.Count + 1);
            Server.Before = (request, number) => request.Answer(200, number == first ? cut : LastPage);
            Assert.Equal(["a2", "a3"], store.List("a", default));
        }
    }

    [Fact]
    public async Task Pages_that_go_round_in_a_circle_are_refused()
    {
        Server.Before = static (request, number) => request.Answer(200, FirstPage.Replace(">t<", $">t{number % 2}<", StringComparison.Ordinal));
        Assert.Contains("the same page again", await FailureAsync(() => Store().List("a", default)));
    }

    [Theory]
    [InlineData(1, "")]
    [InlineData(1, "<html></html>")]
    [InlineData(4, "")]
    [InlineData(4, "<?xml version=\"1.0\"?>\n    ")]
    [InlineData(4, "<html></html>")]
    public void An_upload_is_not_begun_or_confirmed_by_an_answer_without_a_result(int spoilt, string answer)
    {
        Server.Before = (request, number) =>
        {
            if (number == spoilt)
                request.Answer(200, answer);
        };
        Write();
        Assert.Equal(Bytes(300_000), Server.Objects["a"]);
    }

    [Theory]
    [InlineData(300_000)]
    [InlineData(512 << 10)]
    public void A_completion_whose_answer_is_lost_counts_if_the_object_is_there(int length)
    {
        Server.Before = static (request, number) => request.Cut = number == 4 ? 0 : null;
        Write(length);
        Assert.Equal(Bytes(length), Server.Objects["a"]);
        Assert.Equal(["POST", "POST", "GET"], Server.Requests.Skip(3).Select(static request => request.Method));
    }

    [Fact]
    [SuppressMessage("Security", "CA5351", Justification = "S3 prescribes MD5.")]
    public async Task The_tag_of_the_parts_spares_the_download()
    {
        byte[] tag = MD5.HashData([.. Bytes(300_000).Chunk(Patient.PartBytes).SelectMany(static part => MD5.HashData(part))]);
        Server.Before = (request, number) =>
        {
            (request.Cut, request.HangsAtCut) = (number is 4 or 6 ? 0 : null, number == 6);
            if (request.Method == "GET")
                request.Answer(200, Bytes(300_000), $"ETag: \"{Convert.ToHexStringLower(tag)}-2\"");
        };
        await RunAsync(() => Write());
        Assert.Single(Server.Requests, static request => request.Method == "GET");
    }

    [Theory]
    [InlineData(null, 0)]
    [InlineData(512 << 10, 1)]
    [InlineData(500_000, 0)]
    [InlineData(600_000, 0)]
    public async Task An_older_object_of_the_same_name_does_not_confirm_an_upload(int? length, int seed)
    {
        if (length is { } older)
            Server.Objects["a"] = Bytes(older, seed);
        Server.Before = static (request, number) =>
        {
            if (number == 4)
                request.Refuse(404, "NoSuchUpload");
        };
        Assert.Contains("404 NoSuchUpload", await FailureAsync(() => Write(512 << 10)));
    }

    [Fact]
    public void A_part_whose_token_has_expired_is_sent_again_with_a_new_one()
    {
        Server.Before = static (request, _) =>
        {
            if (request.Query["partNumber"] == "2" && request.Signer == "ROLE1")
                request.Refuse(400, "ExpiredToken");
        };
        Write(credentials: new AssumeRoleAWSCredentials(new BasicAWSCredentials("KEY", "secret"), "arn:role", "test"));
        Assert.Equal(Bytes(300_000), Server.Objects["a"]);
        Assert.Equal("ROLE2", Server.Requests.Last().Signer);
    }

    private static string PageFor(FakeRequest request) => request.Query["continuation-token"] is null ? FirstPage : LastPage;

    private void Write(int length = 300_000, AWSCredentials? credentials = null) => Store(credentials: credentials).Write("a", target => target.Write(Bytes(length)), default);
}
