using Tenet.Archive;
using Tenet.TestSupport.Stores;
using static Tenet.Utl.Tests.Stores.StoreCalling;

namespace Tenet.Utl.Tests.Azure;

public sealed class AzureCredentialTests : ContainerTests
{
    private string[] WithWorkloadIdentity => [$"AZURE_AUTHORITY_HOST={Tokens.Url}", "AZURE_TENANT_ID=tenant", "AZURE_CLIENT_ID=client", $"AZURE_FEDERATED_TOKEN_FILE={Scratch["token"]}"];

    [Fact]
    public async Task A_workload_identity_reads_its_file_for_each_token()
    {
        await File.WriteAllTextAsync(Scratch["token"], "first\n");
        Tokens.Life = TimeSpan.Zero;
        AzureStore store = Store(WithWorkloadIdentity);
        store.List("", default);
        await File.WriteAllTextAsync(Scratch["token"], "second");
        store.List("", default);
        Assert.Equal(["first", "second"], Tokens.Requests.Select(static request => request.Form["client_assertion"]));
        Assert.All(Tokens.Requests, static request => Assert.Equal(("/tenant/oauth2/v2.0/token", "client"), (request.Target, request.Form["client_id"])));
        Assert.Equal(Tokens.Issued, Server.Requests.Select(static request => request.Token));
    }

    [Theory]
    [InlineData("AZURE_POD_IDENTITY_AUTHORITY_HOST=URL", "/metadata/identity/oauth2/token?api-version=2018-02-01")]
    [InlineData("AZURE_POD_IDENTITY_AUTHORITY_HOST=URL AZURE_CLIENT_ID=chosen", "&client_id=chosen")]
    [InlineData("IDENTITY_ENDPOINT=URLmsi/token IDENTITY_HEADER=of-the-app", "/msi/token?api-version=2019-08-01")]
    [InlineData("AZURE_AUTHORITY_HOST=URL AZURE_TENANT_ID=t AZURE_CLIENT_ID=c AZURE_CLIENT_SECRET=s", "/t/oauth2/v2.0/token")]
    public async Task One_token_serves_many_requests_at_once(string variables, string asked)
    {
        AzureStore store = Store(variables.Replace("URL", $"{Tokens.Url}", StringComparison.Ordinal).Split(' '));
        await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => RunAsync(() => store.List("", default))));
        Assert.Contains(asked, Assert.Single(Tokens.Requests).Target);
        Assert.All(Server.Requests, request => Assert.Equal(Tokens.Issued[0], request.Token));
    }

    [Theory]
    [InlineData(401, "InvalidAuthenticationInfo")]
    [InlineData(403, "AuthenticationFailed")]
    public void A_block_whose_token_has_expired_is_sent_again_with_a_new_one(int status, string code)
    {
        Server.Before = (request, number) =>
        {
            if (number > 1 && request.Token == Tokens.Issued[0])
                FakeAzure.Refuse(request, status, code);
        };
        Store(WithMachineIdentity).Write("a", static target => target.Write(Bytes(600_000)), default);
        Assert.Equal(Bytes(600_000), Server.Blobs["a"]);
        Assert.Equal(2, Tokens.Issued.Length);
    }

    [Fact]
    public async Task A_token_is_renewed_from_half_of_its_life_and_serves_while_its_service_is_away()
    {
        VirtualClock clock = new(DateTimeOffset.UtcNow);
        using HttpClient http = StoreConnections.CreateDirect(Patient, Foundation.Certificates.ServerTrust.OfFile(Authority.File));
        AzureTokens tokens = new(new ManagedIdentity($"{Tokens.Url}token", header: null, client: null), http, Patient, clock);
        async Task<string?> AfterAsync(int minutes)
        {
            clock.Advance(TimeSpan.FromMinutes(minutes));
            using HttpRequestMessage message = new();
            await tokens.AuthorizeAsync(message, new AzureRequest(HttpMethod.Get, "a"), default);
            return message.Headers.Authorization!.Parameter;
        }

        string? first = await AfterAsync(0);
        Assert.Equal(first, await AfterAsync(29));
        Assert.Single(Tokens.Requests);

        Tokens.Before = static (request, _) => request.Answer(503);
        Assert.Equal(first, await AfterAsync(2));
        await Eventually.TrueAsync("a renewal is tried", () => Tokens.Requests.Count == 2);
        Assert.Equal(first, await AfterAsync(28));
        await Assert.ThrowsAsync<CredentialsException>(() => AfterAsync(1));

        Tokens.Before = null;
        await Eventually.TrueAsync("there is a new token", async _ => await Record.ExceptionAsync(() => AfterAsync(0)) is null);
        Assert.Equal(Tokens.Issued[1], await AfterAsync(0));
    }

    [Theory]
    [InlineData(404)]
    [InlineData(410)]
    [InlineData(429)]
    public void A_metadata_service_that_is_not_ready_is_asked_again(int status)
    {
        Tokens.Before = (request, number) =>
        {
            if (number < 3)
                request.Answer(status);
        };
        Assert.Empty(Store(WithMachineIdentity).List("", default));
    }

    [Fact]
    public async Task A_refused_identity_is_named_with_its_file_but_without_the_token()
    {
        AzureStore store = Store(WithWorkloadIdentity);
        Assert.Contains($"the workload identity client gets no token for the federated token in {Scratch["token"]}", await FailureAsync(() => store.Read("a", default)));
        await File.WriteAllTextAsync(Scratch["token"], "secret-identity");
        Tokens.Before = static (request, _) => request.Answer(401, """{"error":"invalid_client","error_description":"AADSTS70021: no match for secret-identity\r\nTrace ID: 1"}""");
        Assert.EndsWith("the server answers 401 invalid_client: AADSTS70021: no match for ***", await FailureAsync(() => store.List("", default)));
    }

    [Theory]
    [InlineData("", "no credentials: give the machine or the pod an identity")]
    [InlineData("AZURE_STORAGE_KEY=secret!", "the key in AZURE_STORAGE_KEY is not in base64")]
    [InlineData("AZURE_STORAGE_SAS_TOKEN=sv=secret", "has no sig=. In a shell, put it in quotes")]
    [InlineData("AZURE_STORAGE_CONNECTION_STRING=DefaultEndpointsProtocol=https", "neither AccountKey nor SharedAccessSignature")]
    [InlineData("AZURE_STORAGE_CONNECTION_STRING=AccountName=other;AccountKey=secret==", "is for another account than tenet")]
    [InlineData("AZURE_CLIENT_SECRET=secret", "AZURE_CLIENT_SECRET also needs AZURE_TENANT_ID and AZURE_CLIENT_ID")]
    [InlineData("AZURE_CLIENT_SECRET=secret AZURE_TENANT_ID=t AZURE_CLIENT_ID=c AZURE_AUTHORITY_HOST=http://127.0.0.1:1", "AZURE_AUTHORITY_HOST must use https")]
    [InlineData("AZURE_CLIENT_CERTIFICATE_PATH=/secret", "is not supported")]
    public async Task Wrong_variables_fail_each_call_and_are_not_quoted(string variables, string expected)
    {
        AzureStore store = Store(variables.Split(' ', StringSplitOptions.RemoveEmptyEntries));
        string message = await FailureAsync(() => store.Read("a", default));
        Assert.Contains(expected, message);
        Assert.DoesNotContain("secret", message);
        Assert.Empty(Server.Requests);
    }

    [Fact]
    public async Task A_token_is_never_sent_in_the_clear()
    {
        using FakeAzure plain = new();
        Assert.Contains("only over https", await FailureAsync(() => StoreAt($"azblob://container?endpoint={plain.Url}", WithMachineIdentity).List("", default)));
        Assert.Empty(Tokens.Requests);
    }

    [Fact]
    public async Task A_refusal_that_quotes_the_request_gives_no_SAS_away()
    {
        Server.Before = static (request, _) => FakeAzure.Refuse(request, 403, "AuthenticationFailed", $"not {request.Query["sig"]} or {request.Target.Split("sig=")[1]}");
        Assert.Contains("not *** or ***. Check that the SAS", await FailureAsync(() => Store("AZURE_STORAGE_SAS_TOKEN=?sig=secret%2Bsignature").List("", default)));
        Assert.Equal(
            "cannot list azblob://container/: the SAS in AZURE_STORAGE_SAS_TOKEN has expired at 2020-01-01T00:00Z: make a new one",
            await FailureAsync(() => Store("AZURE_STORAGE_SAS_TOKEN=se=2020-01-01T00%3A00Z&sig=secret").List("", default)));
    }

    [Fact]
    public async Task An_identity_that_has_worked_is_not_reported_as_missing()
    {
        Tokens.Life = TimeSpan.Zero;
        AzureStore store = Store(WithMachineIdentity);
        store.List("", default);
        Tokens.Before = static (request, _) => request.Answer(500);
        Assert.EndsWith(
            "the managed identity gets no new token: the server answers 500 InternalServerError. The server is busy or failing: try again later",
            await FailureAsync(() => store.List("", default)));
    }

    [Theory]
    [InlineData("?account=tenet", "AZURE_STORAGE_ACCOUNT=other", "https://tenet.blob.core.windows.net/")]
    [InlineData("", "AZURE_STORAGE_ACCOUNT=other", "https://other.blob.core.windows.net/")]
    [InlineData("", "AZURE_STORAGE_CONNECTION_STRING=AccountName=tenet;AccountKey=a2V5;EndpointSuffix=core.chinacloudapi.cn", "https://tenet.blob.core.chinacloudapi.cn/")]
    [InlineData("", "AZURE_STORAGE_CONNECTION_STRING=BlobEndpoint=https://tenet.blob.example/;SharedAccessSignature=sv=1&sig=a", "https://tenet.blob.example/")]
    public void The_endpoint_comes_from_the_URL_or_else_from_the_variables(string query, string variable, string endpoint)
    {
        AzureVariables variables = new(name => variable.Split('=', 2) is [var given, var value] && given == name ? value : null);
        AzureAccount account = variables.AccountOf((ArchiveAddress.InAzure)ArchiveAddress.Parse($"azblob://container{query}"), static _ => new SharedAccess("", ""));
        Assert.Equal(new Uri(endpoint), account.Endpoint);
    }

    [Theory]
    [InlineData("azblob://container?sig=secret", "only account and endpoint")]
    [InlineData("azblob://container?endpoint=https://host/%3Fsig=secret", "only account and endpoint")]
    [InlineData("azblob://container?endpoint=secret.blob.core.windows.net", "must begin with http:// or https://")]
    [InlineData("azblob://container?account=secret.example", "3 to 24 small letters")]
    [InlineData("azblob://container?account=one&account=secret", "azblob://CONTAINER/PREFIX?account=NAME")]
    [InlineData("azblob://name:secret@container", "Credentials and region belong")]
    [InlineData("https://secret.blob.core.windows.net/container", "azblob://CONTAINER/PREFIX?account=NAME")]
    public void A_malformed_URL_is_refused_and_not_quoted(string url, string rule)
    {
        string message = Assert.Throws<FormatException>(() => ArchiveAddress.Parse(url)).Message;
        Assert.Contains(rule, message);
        Assert.DoesNotContain("secret", message);
    }
}
