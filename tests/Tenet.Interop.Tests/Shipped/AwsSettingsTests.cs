using Tenet.Interop.Tests.Processes;
using Tenet.TestSupport.Stores;

namespace Tenet.Interop.Tests.Shipped;

/// <summary>
/// The programs follow the variables and profiles of the AWS SDK. This matters most for the native ones (<c>TENET_PROGRAMS</c>), in which the SDK can
/// load nothing by name.
/// </summary>
[Trait("Run", "Long")]
public sealed class AwsSettingsTests : IDisposable
{
    private const string Role = "arn:aws:iam::123456789012:role/backup";

    private readonly Scratch _scratch = new();
    private readonly FakeS3 _server = new();
    private readonly Dictionary<string, string> _variables = [];

    public AwsSettingsTests()
    {
        _variables["HOME"] = _scratch.Path;
        _variables["AWS_CONFIG_FILE"] = _scratch["config"];
        _variables["AWS_SHARED_CREDENTIALS_FILE"] = _scratch["credentials"];
        _variables["AWS_EC2_METADATA_DISABLED"] = "true";
        _variables["AWS_REGION"] = "us-east-1";
        _variables["AWS_ENDPOINT_URL_STS"] = _server.Url.ToString();

        // Should a program not follow that address, its request for Amazon ends at a closed port of this machine.
        _variables["https_proxy"] = $"http://127.0.0.1:{Ports.Next()}";
        _variables["no_proxy"] = "127.0.0.1";
    }

    public void Dispose()
    {
        _server.Dispose();
        _scratch.Dispose();
    }

    [Fact]
    public async Task A_web_identity_is_exchanged_for_credentials_and_again_when_they_have_expired()
    {
        await File.WriteAllTextAsync(_variables["AWS_WEB_IDENTITY_TOKEN_FILE"] = _scratch["token"], "first");
        _variables["AWS_ROLE_ARN"] = Role;

        // The SDK takes credentials for expired one minute before their time. They last for the first request, but not until it is repeated.
        _server.RoleLifetime = TimeSpan.FromSeconds(63);
        _server.Before = (request, number) =>
        {
            if (number != 2)
                return;
            File.WriteAllText(_scratch["token"], "second");
            _server.RoleLifetime = TimeSpan.FromHours(1);
            request.Pause(TimeSpan.FromSeconds(3));
            request.Refuse(503, "SlowDown");
        };
        await ListAsync(_server);
        Assert.Equal([("first", null), (null, "ROLE1"), ("second", null), (null, "ROLE2")], _server.Requests.Take(4).Select(static request => (request.Form["WebIdentityToken"], request.Signer)));
    }

    [Fact]
    public async Task The_role_of_a_profile_is_assumed_with_the_keys_of_its_source()
    {
        await File.WriteAllTextAsync(_scratch["credentials"], "[keys]\naws_access_key_id = KEY\naws_secret_access_key = secret\n");
        await File.WriteAllTextAsync(_scratch["config"], $"[profile backup]\nrole_arn = {Role}\nsource_profile = keys\nexternal_id = outside\n");
        _variables["AWS_PROFILE"] = "backup";
        await ListAsync(_server);
        Assert.Equal([(Role, "outside", "KEY"), (null, null, "ROLE1")], _server.Requests.Take(2).Select(static request => (request.Form["RoleArn"], request.Form["ExternalId"], request.Signer)));
    }

    [Fact]
    public async Task A_profile_with_SSO_is_refused_with_advice()
    {
        await File.WriteAllTextAsync(_scratch["config"], $"[default]\nsso_start_url = {_server.Url}\nsso_region = us-east-1\nsso_account_id = 123456789012\nsso_role_name = backup\n");
        ToolResult run = await ListAsync(_server);
        Assert.Equal(1, run.ExitCode);
        Assert.Contains("aws configure export-credentials", run.Errors);
    }

    [Fact]
    public async Task A_private_authority_is_trusted_when_it_is_named()
    {
        using TestAuthority root = new(_scratch.Path, "company");
        using TestAuthority authority = new(_scratch.Path, "stores", root);
        using FakeS3 secure = new(authority.Issue("server", "server", "127.0.0.1"));
        (_variables["AWS_ACCESS_KEY_ID"], _variables["AWS_SECRET_ACCESS_KEY"]) = ("KEY", "secret");
        Assert.Contains("TLS failed", (await ListAsync(secure)).Errors);
        Assert.Empty(secure.Requests);

        _variables["AWS_CA_BUNDLE"] = authority.File;
        await ListAsync(secure);
        Assert.NotEmpty(secure.Requests);
    }

    private Task<ToolResult> ListAsync(FakeS3 store)
    {
        ServerBinary program = Binaries.Built("tenetutl");
        return Tool.RunAsync(program.FileName, [.. program.Prefix, "backup", "list", "--backup-url", $"s3://bucket/p?endpoint={store.Url}"], environment: _variables);
    }
}
