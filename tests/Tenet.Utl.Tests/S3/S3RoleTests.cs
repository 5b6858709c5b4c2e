using Amazon.Runtime;
using Tenet.Archive;
using static Tenet.Utl.Tests.Stores.StoreCalling;

namespace Tenet.Utl.Tests.S3;

public sealed class S3RoleTests : BucketTests
{
    [Fact]
    public async Task A_web_identity_is_read_again_when_its_credentials_are_renewed()
    {
        using TemporaryDirectory directory = new();
        await File.WriteAllTextAsync(directory["token"], "first\n");
        Server.RoleLifetime = TimeSpan.FromMinutes(10);
        S3Store store = Store(credentials: new AssumeRoleWithWebIdentityCredentials(directory["token"], "arn:role", "test"));
        store.List("", default);
        Assert.Equal([("first", null), (null, "ROLE1")], Server.Requests.Select(static request => (request.Form["WebIdentityToken"], request.Signer)));

        await File.WriteAllTextAsync(directory["token"], "second");
        Server.RoleLifetime = TimeSpan.FromHours(1);
        await Eventually.TrueAsync("new credentials are used", () => store.List("", default).Count == 0 && Server.Requests.Any(static request => request.Signer == "ROLE2"));
        Assert.Equal(["first", "second"], Server.Requests.Select(static request => request.Form["WebIdentityToken"]).OfType<string>());
    }

    [Fact]
    public void Each_role_of_a_chain_is_assumed_once_with_the_credentials_before_it()
    {
        AssumeRoleAWSCredentials first = new(new BasicAWSCredentials("KEY", "secret"), "arn:first", "test");
        S3Store store = Store(credentials: new AssumeRoleAWSCredentials(first, "arn:second", "test"));
        store.List("", default);
        store.List("", default);
        Assert.Equal([("arn:first", "KEY"), ("arn:second", "ROLE1"), (null, "ROLE2"), (null, "ROLE2")], Server.Requests.Select(static request => (request.Form["RoleArn"], request.Signer)));
    }

    [Fact]
    public async Task A_token_service_that_does_not_answer_is_asked_again()
    {
        Server.Before = static (request, number) =>
        {
            if (number == 1)
                request.Hang();
        };
        await RunAsync(() => Store(Hasty, new AssumeRoleAWSCredentials(new BasicAWSCredentials("KEY", "secret"), "arn:role", "test")).List("", default));
        Assert.StartsWith("ROLE", Server.Requests.Last().Signer);
    }

    [Fact]
    public async Task A_refused_identity_names_the_role_and_the_file_but_not_the_token()
    {
        using TemporaryDirectory directory = new();
        await File.WriteAllTextAsync(directory["token"], "secret-identity");
        Server.Before = static (request, _) => request.Answer(400, "<ErrorResponse><Error><Code>InvalidIdentityToken</Code><Message>not secret-identity</Message></Error></ErrorResponse>");
        S3Store store = Store(credentials: new AssumeRoleWithWebIdentityCredentials(directory["token"], "arn:role", "test"));
        Assert.Contains(
            $"the role arn:role cannot be assumed with the token in {directory["token"]}: the server answers 400 InvalidIdentityToken: not ***",
            await FailureAsync(() => store.List("", default)));
    }

    [Fact]
    public async Task A_missing_token_file_is_not_taken_for_a_missing_object()
    {
        using TemporaryDirectory directory = new();
        S3Store store = Store(credentials: new AssumeRoleWithWebIdentityCredentials(directory["token"], "arn:role", "test"));
        Assert.Contains("no credentials", await FailureAsync(() => store.Read("a", default)));
    }
}
