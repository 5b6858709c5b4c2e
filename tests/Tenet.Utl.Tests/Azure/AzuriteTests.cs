using Tenet.Archive;
using Tenet.TestSupport.Stores;
using static Tenet.Utl.Tests.Stores.StoreCalling;

namespace Tenet.Utl.Tests.Azure;

/// <summary>Azurite judges the credentials.</summary>
[Trait("Run", "Long")]
public sealed class AzuriteTests
{
    /// <summary>The service promises an hour, so only the store's refusal shows that the token has expired.</summary>
    [AzuriteFact]
    public async Task A_token_expires_during_an_upload()
    {
        await using Azurite server = new();
        await server.StartAsync();
        using FakeTokenService tokens = new();
        tokens.Before = (_, number) => tokens.RealLife = number == 1 ? TimeSpan.FromSeconds(3) : null;
        using Relay relay = new(server.Endpoint, server.Http, server.Certificate);
        using AzureStore store = OpenAzure($"azblob://{Azurite.Container}?endpoint={relay.Url}{Azurite.Account}", Patient, server.Authority, $"AZURE_POD_IDENTITY_AUTHORITY_HOST={tokens.Url}");
        using MemoryStream sent = new();
        await RunAsync(() => store.Write(
            "a",
            target =>
            {
                for (int block = 0; tokens.Issued.Length < 2; block++)
                {
                    sent.Write(Bytes(Patient.PartBytes, block));
                    target.Write(Bytes(Patient.PartBytes, block));
                }
            },
            default));
        FakeRequest[] repeated = [.. relay.Requests.GroupBy(static request => request.Target).Single(static same => same.Count() > 1)];
        Assert.Equal(tokens.Issued[..2], repeated.Select(static request => request.Token));
        Assert.Equal(sent.ToArray(), Rest(store.Read("a", default)));
    }

    [AzuriteFact]
    public async Task Each_wrong_credential_gets_its_advice()
    {
        await using Azurite server = new();
        await server.StartAsync();
        async Task<string> WritingAsync(string variable)
        {
            using AzureStore store = OpenAzure(server.Url, Patient, server.Authority, variable);
            return await FailureAsync(() => store.Write("a", static target => target.WriteByte(1), default));
        }

        Assert.Contains($"Check that AZURE_STORAGE_KEY has a current key of the account {Azurite.Account}", await WritingAsync("AZURE_STORAGE_KEY=d3Jvbmc="));
        Assert.Contains("a member rwdl", await WritingAsync($"AZURE_STORAGE_SAS_TOKEN={Azurite.Sas("rl", DateTimeOffset.UtcNow.AddHours(1))}"));
        Assert.Contains("has expired at", await WritingAsync($"AZURE_STORAGE_SAS_TOKEN={Azurite.Sas("rwdl", DateTimeOffset.UtcNow.AddHours(-1))}"));

        using AzureStore tooDeep = OpenAzure($"{server.Url}/{Azurite.Container}", Patient, server.Authority, $"AZURE_STORAGE_KEY={Azurite.Key}");
        Assert.Contains("without the container", await FailureAsync(() => tooDeep.List("", default)));

        using AzureStore connected = OpenAzure(
            $"azblob://{Azurite.Container}", Patient, server.Authority, $"AZURE_STORAGE_CONNECTION_STRING=AccountName={Azurite.Account};AccountKey={Azurite.Key};BlobEndpoint={server.Endpoint};\n");
        Assert.Empty(connected.List("", default));
    }
}
