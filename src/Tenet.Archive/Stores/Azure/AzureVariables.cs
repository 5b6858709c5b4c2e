using System.Buffers.Text;

namespace Tenet.Archive;

/// <summary>Where the requests go, and what authorizes them.</summary>
internal sealed record AzureAccount(Uri Endpoint, AzureCredential Credential);

/// <summary>Reads the account and the credentials from the variables that Azure's own tools use. No error quotes a value, which may be a secret.</summary>
/// <param name="variables">Reads an environment variable.</param>
internal sealed class AzureVariables(Func<string, string?> variables)
{
    public const string Key = "AZURE_STORAGE_KEY";
    public const string Sas = "AZURE_STORAGE_SAS_TOKEN";

    private const string Connection = "AZURE_STORAGE_CONNECTION_STRING";
    private const string AccountName = "AZURE_STORAGE_ACCOUNT";
    private const string TokenFile = "AZURE_FEDERATED_TOKEN_FILE";
    private const string ClientSecret = "AZURE_CLIENT_SECRET";
    private const string ClientId = "AZURE_CLIENT_ID";
    private const string TenantId = "AZURE_TENANT_ID";
    private const string Authority = "AZURE_AUTHORITY_HOST";
    private const string Metadata = "AZURE_POD_IDENTITY_AUTHORITY_HOST";

    /// <summary>The variables that each name a credential, by rank. Without any, the managed identity is used.</summary>
    public static IReadOnlyList<string> Credentials { get; } = [Connection, Key, Sas, TokenFile, ClientSecret];

    /// <summary>Those that a person sets for a service. Azure sets the others.</summary>
    public static IReadOnlyList<string> All { get; } = [.. Credentials, AccountName, ClientId, TenantId, Authority, Metadata];

    /// <summary>When the SAS that would be used ends; null if there is none, or it does not say.</summary>
    public DateTimeOffset? SasExpiry => SasOf(ConnectionFields())?.Expiry;

    /// <param name="address">What the URL says. It ranks above the variables.</param>
    /// <param name="tokensOf">Makes the credential of an identity.</param>
    /// <exception cref="CredentialsException">The variables are wrong or incomplete.</exception>
    public AzureAccount AccountOf(ArchiveAddress.InAzure address, Func<AzureIdentity, AzureCredential> tokensOf)
    {
        Dictionary<string, string> connection = ConnectionFields();
        Uri? connected = connection.TryGetValue("BlobEndpoint", out string? text) ? UrlOf(text, $"BlobEndpoint in {Connection}") : null;
        string? ofConnection = connection.GetValueOrDefault("AccountName") ?? AccountIn(connected);
        if (address.Account is not null && ofConnection is not null && address.Account != ofConnection)
            throw new CredentialsException($"{Connection} is for another account than {address.Account}: change one of them");
        string? account = address.Account ?? ofConnection ?? AccountIn(address.Endpoint) ?? Read(AccountName);
        Uri endpoint = address.Endpoint ?? connected ?? EndpointOf(account, connection);
        return new AzureAccount(endpoint, FixedCredential(account, connection) ?? tokensOf(IdentityFor(endpoint)));
    }

    /// <summary>An emulator has the account in the path, and Azure in the host name.</summary>
    private static string? AccountIn(Uri? endpoint)
    {
        if (endpoint?.AbsolutePath.Trim('/') is { Length: > 0 } path)
            return path.Split('/')[0];
        return endpoint?.Host.Split('.') is [var first, .. var rest] && rest.Contains("blob") ? first.Split('-')[0] : null;
    }

    private static Uri EndpointOf(string? account, Dictionary<string, string> connection)
    {
        string scheme = connection.GetValueOrDefault("DefaultEndpointsProtocol", "https");
        return UrlOf($"{scheme}://{Require(account)}.blob.{connection.GetValueOrDefault("EndpointSuffix", "core.windows.net")}", $"the endpoint in {Connection}");
    }

    private static string Require(string? account)
    {
        if (account is null)
            throw new CredentialsException($"the storage account is not named: add account=NAME to the URL's query, or set {AccountName}");
        return ArchiveAddress.InAzure.IsAccount(account) ? account : throw new CredentialsException("the name of the storage account must have 3 to 24 small letters and digits");
    }

    private static Uri UrlOf(string text, string setting) => ArchiveAddress.EndpointOf(text) ?? throw new CredentialsException($"{setting} is no URL with http or https");

    private static SharedKey KeyOf(string? account, string key, string variable) => Base64.IsValid(key)
        ? new SharedKey(Require(account), Convert.FromBase64String(key), variable)
        : throw new CredentialsException($"the key in {variable} is not in base64: copy it from the account's access keys");

    /// <summary>Null if the variables name no key and no SAS.</summary>
    private AzureCredential? FixedCredential(string? account, Dictionary<string, string> connection)
    {
        if (SasOf(connection) is { } sas)
            return sas.IsSigned ? sas : throw new CredentialsException($"the SAS in {(connection.Count > 0 ? Connection : Sas)} has no sig=. In a shell, put it in quotes");
        if (connection.TryGetValue("AccountKey", out string? key))
            return KeyOf(account, key, Connection);
        if (Read(Connection) is not null)
            throw new CredentialsException($"{Connection} has neither AccountKey nor SharedAccessSignature. In a shell, put it in quotes");
        return Read(Key) is { } plain ? KeyOf(account, plain, Key) : null;
    }

    private SharedAccess? SasOf(Dictionary<string, string> connection) => Credentials.FirstOrDefault(name => Read(name) is not null) switch
    {
        Connection when connection.TryGetValue("SharedAccessSignature", out string? sas) => new SharedAccess(sas, Connection),
        Sas => new SharedAccess(Read(Sas)!, Sas),
        _ => null,
    };

    private AzureIdentity IdentityFor(Uri endpoint)
    {
        if (endpoint.Scheme != Uri.UriSchemeHttps)
            throw new CredentialsException($"an identity's token is sent only over https: use such an endpoint, or set {Key} or {Sas}");
        if ((Read(TokenFile) ?? Read(ClientSecret)) is not null)
            return Application();
        if (Read("AZURE_CLIENT_CERTIFICATE_PATH") is not null)
            throw new CredentialsException($"AZURE_CLIENT_CERTIFICATE_PATH is not supported: use a managed identity, a workload identity or {ClientSecret}");
        if (Read("IDENTITY_ENDPOINT") is { } service && Read("IDENTITY_HEADER") is { } header)
            return new ManagedIdentity(UrlOf(service, "IDENTITY_ENDPOINT").GetLeftPart(UriPartial.Path), header, Read(ClientId));
        Uri host = UrlOf(Read(Metadata) ?? "http://169.254.169.254", Metadata);
        return new ManagedIdentity($"{host.GetLeftPart(UriPartial.Authority)}/metadata/identity/oauth2/token", header: null, Read(ClientId));
    }

    private ApplicationIdentity Application()
    {
        if (Read(TenantId) is not { } tenant || Read(ClientId) is not { } client)
            throw new CredentialsException($"{(Read(TokenFile) is null ? ClientSecret : TokenFile)} also needs {TenantId} and {ClientId}");

        // Azure's tools take it with or without a scheme.
        string host = Read(Authority) ?? "login.microsoftonline.com";
        Uri authority = UrlOf(host.Contains("://", StringComparison.Ordinal) ? host : $"https://{host}", Authority);
        return authority.Scheme == Uri.UriSchemeHttps
            ? new ApplicationIdentity(authority, tenant, client, Read(TokenFile), Read(ClientSecret))
            : throw new CredentialsException($"{Authority} must use https");
    }

    private Dictionary<string, string> ConnectionFields()
    {
        Dictionary<string, string> fields = new(StringComparer.OrdinalIgnoreCase);
        foreach (string field in (Read(Connection) ?? "").Split(';'))
        {
            if (field.Split('=', 2, StringSplitOptions.TrimEntries) is [var name, { Length: > 0 } value])
                fields[name] = value;
        }

        return fields;
    }

    /// <summary>A Secret that was made from a file often ends with a line break.</summary>
    private string? Read(string name) => variables(name)?.Trim() is { Length: > 0 } value ? value : null;
}
