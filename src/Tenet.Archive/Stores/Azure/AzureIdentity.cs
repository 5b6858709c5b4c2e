using System.Globalization;
using System.Net;
using System.Text.Json;

namespace Tenet.Archive;

/// <summary>An identity in Microsoft Entra ID, and how to ask for its token.</summary>
internal abstract class AzureIdentity
{
    /// <summary>It is the same in all of Azure's clouds.</summary>
    protected const string Resource = "https://storage.azure.com/";

    private static readonly TimeSpan LifeMax = TimeSpan.FromDays(2);

    /// <summary>The identity, for messages.</summary>
    public abstract string Name { get; }

    /// <summary>The beginning of the error if it gets no token.</summary>
    public virtual string WhenWithoutToken => $"{Name} gets no token";

    /// <summary>True if its service is the machine's own, which no web proxy can reach.</summary>
    public virtual bool IsLocal => false;

    /// <summary>What was sent last as its proof, to keep it out of messages.</summary>
    public string? LastSecret { get; protected set; }

    /// <summary>Asks once. The request that needs the token is repeated.</summary>
    public async Task<(string Text, TimeSpan Life)> FetchAsync(HttpClient http, CancellationToken end)
    {
        using HttpRequestMessage request = Request();
        using HttpResponseMessage response = await http.SendAsync(request, end).ConfigureAwait(false);
        Dictionary<string, string> fields = FieldsOf(await response.Content.ReadAsByteArrayAsync(end).ConfigureAwait(false));
        if (!response.IsSuccessStatusCode)
        {
            // App Service gives only a message. The machine's service answers 404 and 410 while it is updated.
            string? text = fields.GetValueOrDefault("error_description") ?? fields.GetValueOrDefault("message");
            string? code = fields.GetValueOrDefault("error") ?? (text is null ? null : $"{response.StatusCode}");
            throw new AzureRefusalException(response.StatusCode, code, text?.Split('\n')[0] ?? "")
            {
                IsPassing = IsLocal && response.StatusCode is HttpStatusCode.NotFound or HttpStatusCode.Gone,
            };
        }

        // A length of time does not depend on this machine's clock. App Service gives only the end.
        long? seconds = NumberOf(fields, "expires_in") ?? NumberOf(fields, "expires_on") - DateTimeOffset.UtcNow.ToUnixTimeSeconds();
        if (fields.GetValueOrDefault("access_token") is not { Length: > 0 } token || seconds is null || !token.All(static letter => letter is > ' ' and <= '~'))
            throw new SpoiltAnswerException("it has no token, or no time of expiry");
        return (token, TimeSpan.FromSeconds(Math.Clamp(seconds.Value, 0, LifeMax.TotalSeconds)));
    }

    protected abstract HttpRequestMessage Request();

    /// <summary>One service writes numbers as strings, and another does not.</summary>
    private static long? NumberOf(Dictionary<string, string> fields, string name) =>
        long.TryParse(fields.GetValueOrDefault(name), NumberStyles.None, CultureInfo.InvariantCulture, out long number) ? number : null;

    /// <summary>Nothing if the answer is no JSON object.</summary>
    private static Dictionary<string, string> FieldsOf(byte[] answer)
    {
        Dictionary<string, string> fields = [];
        try
        {
            using JsonDocument json = JsonDocument.Parse(answer);
            foreach (JsonProperty field in json.RootElement.EnumerateObject().Where(static field => field.Value.ValueKind is JsonValueKind.String or JsonValueKind.Number))
                fields[field.Name] = field.Value.ToString();
            return fields;
        }
        catch (Exception failure) when (failure is JsonException or InvalidOperationException)
        {
            return [];
        }
    }
}

/// <summary>An application that proves itself with the token of a workload identity, or with its client secret.</summary>
/// <param name="authority">The address of Entra ID.</param>
/// <param name="tenant">The tenant's ID.</param>
/// <param name="client">The application's ID.</param>
/// <param name="tokenFile">The file of the federated token; null to use the secret.</param>
/// <param name="secret">The client secret.</param>
internal sealed class ApplicationIdentity(Uri authority, string tenant, string client, string? tokenFile, string? secret) : AzureIdentity
{
    public override string Name => $"the {(tokenFile is null ? "application" : "workload identity")} {client}";

    public override string WhenWithoutToken => $"{Name} gets no token for {(tokenFile is null ? "AZURE_CLIENT_SECRET" : $"the federated token in {tokenFile}")}";

    protected override HttpRequestMessage Request()
    {
        Dictionary<string, string> form = new() { ["grant_type"] = "client_credentials", ["client_id"] = client, ["scope"] = Resource + ".default" };
        if (tokenFile is null)
        {
            form["client_secret"] = LastSecret = secret!;
        }
        else
        {
            // Read each time, because Kubernetes replaces the file.
            form["client_assertion"] = LastSecret = File.ReadAllText(tokenFile).Trim();
            form["client_assertion_type"] = "urn:ietf:params:oauth:client-assertion-type:jwt-bearer";
        }

        string url = $"{authority.GetLeftPart(UriPartial.Path).TrimEnd('/')}/{Uri.EscapeDataString(tenant)}/oauth2/v2.0/token";
        return new HttpRequestMessage(HttpMethod.Post, url) { Content = new FormUrlEncodedContent(form) };
    }
}

/// <summary>The identity that Azure has given to the machine or to the app.</summary>
/// <param name="endpoint">The URL of its token service.</param>
/// <param name="header">The secret of App Service and Container Apps; null for a machine's metadata service.</param>
/// <param name="client">The ID of a user-assigned identity; null for the system-assigned one.</param>
internal sealed class ManagedIdentity(string endpoint, string? header, string? client) : AzureIdentity
{
    public override string Name => client is null ? "the managed identity" : $"the managed identity {client}";

    public override string WhenWithoutToken =>
        $"no credentials: give the machine or the pod an identity, or set {AzureVariables.Sas} or {AzureVariables.Key}. The request for {Name} ended with";

    public override bool IsLocal => true;

    protected override HttpRequestMessage Request()
    {
        string version = header is null ? "2018-02-01" : "2019-08-01";
        string chosen = client is null ? "" : $"&client_id={Uri.EscapeDataString(client)}";
        HttpRequestMessage request = new(HttpMethod.Get, $"{endpoint}?api-version={version}&resource={Uri.EscapeDataString(Resource)}{chosen}");
        LastSecret = header;
        request.Headers.Add(header is null ? "Metadata" : "X-IDENTITY-HEADER", header ?? "true");
        return request;
    }
}
