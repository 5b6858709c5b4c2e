using System.Net.Sockets;
using Tenet.Interop.Tests.Field;
using Tenet.Interop.Tests.Processes;
using Tenet.Interop.Tests.Shipped.Runtime;
using Tenet.TestSupport.Stores;
using Xunit.Abstractions;

namespace Tenet.Interop.Tests.Shipped;

/// <summary>A backup counts when the service has written to it. The machines have real systemd, and reach the store only through a web proxy.</summary>
[Collection(Images.Collection)]
[Trait("Run", "Long")]
public sealed class ServiceBackupTests(Images images, ITestOutputHelper output)
{
    /// <summary>Only the proxy knows this name.</summary>
    private const string StoreName = "s3.outside.test";
    private const string Backup = $"--backup-url 's3://bucket/p?endpoint=https://{StoreName}'";
    private const string Settings = "cd /etc; ls -l tenet --time-style=+ -I pki | tail -n +2; cat tenet/*.* systemd/system/tenet.service.d/*";

    /// <summary>The CA lies where the service cannot see it. No machine is an exception from the proxy.</summary>
    private static readonly string Shell = $"export https_proxy={WebProxy.Url} AWS_CA_BUNDLE=/root/ca.pem AWS_REGION=us-east-1 AWS_EC2_METADATA_DISABLED=true;";

    [ShippedFact]
    public async Task A_backup_in_S3_is_set_up_by_the_service_or_the_former_settings_come_back()
    {
        using Scratch scratch = new();
        using TestAuthority ca = new(scratch.Path);
        using FakeS3 store = new(ca.Issue("store", "store", StoreName));
        using WebProxy proxy = new();
        await using Network network = await Network.CreateAsync();
        await using ProductionSite site = new(images, network);
        SiteHost[] hosts = await BootBehindAsync(site, proxy, store, ca, "n1", "standby", "other");
        await site.TypeAsync("n1", "tenet init --max-learners 2; tenetctl put key kept");
        await site.TypeAsync("standby", $"tenet join --standby {await site.TypeAsync("n1", "tenetctl token create")}");

        // The command can read this file, and the service cannot.
        await site.TypeAsync("n1", @"printf '[default]\naws_access_key_id=hidden\naws_secret_access_key=secret\n' >/tmp/keys; chmod 644 /tmp/keys");
        string said = await RollsBackAsync(site, "n1", $"{Shell} AWS_SHARED_CREDENTIALS_FILE=/tmp/keys tenet init {Backup}");
        Assert.All(["no credentials", "move the file of AWS_SHARED_CREDENTIALS_FILE"], text => Assert.Contains(text, said));
        Assert.Empty(store.Objects);

        Assert.Contains("brings back everything", await site.TypeAsync("n1", $"{Shell} {Keys("n1")} AWS_MAX_ATTEMPTS=2 tenet init {Backup}"));
        Assert.Contains(store.Objects.Keys, static name => name.Contains("/base/", StringComparison.Ordinal));

        // Quick commands reach systemd's limit of five starts in ten seconds. Here, each start would reach it.
        await site.TypeAsync("standby", @"printf '[Unit]\nStartLimitIntervalSec=1h\nStartLimitBurst=1\n' >/etc/systemd/system/tenet.service.d/starts.conf; systemctl daemon-reload");

        // A standby writes no backup, and must still show that it could.
        said = await RollsBackAsync(site, "standby", $"{Shell} {Keys("login")} AWS_SESSION_TOKEN=of-one-hour tenet init {Backup}");
        Assert.All(["expire, so they are not saved", "no credentials"], text => Assert.Contains(text, said));
        await site.TypeAsync("standby", $"{Shell} {Keys("standby")} tenet init {Backup}");
        await site.EventuallyAsync("n1", "tenetctl backup status");
        store.Before = static (request, _) =>
        {
            if (request is { Signer: "standby", Method: "PUT" })
                request.Refuse(403, "AccessDenied");
        };
        Assert.Contains("AccessDenied", await RollsBackAsync(site, "standby", $"{Keys("login")} AWS_SESSION_TOKEN=of-one-hour AWS_MAX_ATTEMPTS=3 tenet init"));
        store.Before = null;

        await site.TypeAsync("n1", """
            mkdir /opt/private; install -m 644 /root/ca.pem /opt/private
            printf '[Service]\nInaccessiblePaths=/opt/private\n' >/etc/systemd/system/tenet.service.d/private.conf
            """);
        const string Breaking = "AWS_CA_BUNDLE=/opt/private/ca.pem tenet init --snapshot-count 5000";
        Assert.Contains("the file that AWS_CA_BUNDLE names cannot be read", await RollsBackAsync(site, "n1", Breaking));
        await RollsBackAsync(site, "n1", $"{Breaking} & until test -e /etc/tenet/before-change/changed-to; do sleep 0.01; done; kill -9 $!; tenet init");

        Assert.Contains("Changed AWS_MAX_ATTEMPTS in", await site.TypeAsync("n1", "AWS_MAX_ATTEMPTS= tenet init"));
        Assert.DoesNotContain("AWS_MAX_ATTEMPTS", await site.TypeAsync("n1", "cat /etc/tenet/aws.env"));

        // A first join. Its credentials serve only the command.
        string token = await site.TypeAsync("n1", "tenetctl token create");
        ToolResult joined = await site.TryAsync("other", $"{Shell} NO_PROXY={hosts[0].Address},{hosts[1].Address} {Keys("login")} AWS_SESSION_TOKEN=of-one-hour tenet join {token}");
        output.WriteLine(joined.Errors);
        Assert.True(joined.ExitCode == 1 && joined.Errors.Contains("serves, but cannot write its backup", StringComparison.Ordinal), $"{joined}");
        await site.TypeAsync("other", $"{Keys("other")} tenet init; ! grep -r of-one-hour /etc/tenet");

        // Neither members nor a repeated join take the saved proxy.
        await site.TypeAsync("other", "tenetctl put later replicated");
        await site.EventuallyAsync("standby", "tenetctl get later --consistency=s | grep replicated");
        await site.TypeAsync("standby", $"systemctl stop tenet; rm -r /var/lib/tenet/member; tenet join {token} --no-start");
        Assert.Equal([$"{StoreName}:443"], proxy.AskedBy(hosts));

        // A member starts while its archive is away.
        proxy.Routes.Clear();
        ToolResult changed = await site.TryAsync("other", "tenet init --snapshot-count 5000");
        Assert.True(changed.ExitCode == 0 && changed.Errors.Contains("cannot write its backup", StringComparison.Ordinal), $"{changed}");
    }

    [ShippedFact]
    public async Task A_first_init_claims_no_backup_that_the_service_cannot_write()
    {
        using Scratch scratch = new();
        using TestAuthority ca = new(scratch.Path);
        using FakeS3 store = new(ca.Issue("store", "store", StoreName));
        using WebProxy proxy = new();
        await using Network network = await Network.CreateAsync();
        await using ProductionSite site = new(images, network);
        await BootBehindAsync(site, proxy, store, ca, "n1");
        string init = $"{Shell} unset AWS_CA_BUNDLE; SSL_CERT_FILE=/root/ca.pem {Keys("n1")} tenet init {Backup}";

        ToolResult refused = await site.TryAsync("n1", $"export AWS_SESSION_TOKEN=of-one-hour; {init}");
        output.WriteLine(refused.Errors);
        Assert.True(refused is { ExitCode: 1, Output: "" } && refused.Errors.Contains("no credentials", StringComparison.Ordinal), $"{refused}");

        Assert.Contains("brings back everything", await site.TypeAsync("n1", $"{init}; tenetctl backup status"));
    }

    [ShippedFact]
    public async Task A_service_with_a_backup_in_Azure_changes_its_credentials_or_keeps_those_that_work()
    {
        using Scratch scratch = new();
        using TestAuthority ca = new(scratch.Path);
        using FakeAzure store = new(ca.Issue("store", "store", StoreName));
        using WebProxy proxy = new();
        await using Network network = await Network.CreateAsync();
        await using ProductionSite site = new(images, network);
        await BootBehindAsync(site, proxy, store, ca, "n1");

        // A command without credentials asks this closed port, and not the metadata service.
        string shell = $"export https_proxy={WebProxy.Url} SSL_CERT_FILE=/root/ca.pem AZURE_POD_IDENTITY_AUTHORITY_HOST=http://127.0.0.1:1;";
        string said = await site.TypeAsync("n1", $"{shell} AZURE_STORAGE_KEY={Azurite.Key} tenet init --backup-url 'azblob://c/p?account=tenet&endpoint=https://{StoreName}'");
        Assert.Contains("brings back everything", said);
        await site.TypeAsync("n1", "tenetctl put key kept");

        // The saved key would rank above the SAS.
        said = await site.TypeAsync("n1", "AZURE_STORAGE_SAS_TOKEN='sp=rwdl&se=2099-01-01T00%3A00Z&sig=a%2Bb' tenet init 2>&1");
        Assert.All(["Changed AZURE_STORAGE_KEY, AZURE_STORAGE_SAS_TOKEN in", "the SAS expires at 2099-01-01T00:00:00Z"], text => Assert.Contains(text, said));
        store.Before = static (request, _) =>
        {
            if (request.Query["sig"] != "a+b")
                FakeAzure.Refuse(request, 403, "AuthenticationFailed");
        };
        await site.TypeAsync("n1", "tenetctl backup now");

        string before = await site.TypeAsync("n1", Settings);
        ToolResult refused = await site.TryAsync("n1", "AZURE_STORAGE_SAS_TOKEN= tenet init");
        Assert.True(refused.ExitCode != 0 && refused.Errors.Contains("no credentials", StringComparison.Ordinal), $"{refused}");
        Assert.Equal(before, await site.TypeAsync("n1", Settings));
        await site.EventuallyAsync("n1", "tenetctl backup status");
    }

    [ShippedFact]
    public async Task The_service_writes_to_a_share_that_was_mounted_in_the_place_of_another()
    {
        await using Network network = await Network.CreateAsync();
        await using ProductionSite site = new(images, network);
        await site.BootAsync("n1");
        await site.TypeAsync("n1", """
            mount --make-rshared /; mkdir /mnt/share /srv/old /srv/new; mount --bind /srv/old /mnt/share
            tenet init --backup-url file:///mnt/share/tenet --backup-interval 200ms
            cp -a /srv/old/. /srv/new; umount /mnt/share; mount --bind /srv/new /mnt/share
            tenetctl put key moved
            """);
        await site.EventuallyAsync("n1", "tenetutl backup get key --backup-url file:///srv/new/tenet --backup-key-file /etc/tenet/pki/backup.keys | grep -x moved");
    }

    private static string Keys(string id) => $"AWS_ACCESS_KEY_ID={id} AWS_SECRET_ACCESS_KEY=secret";

    private static async Task<SiteHost[]> BootBehindAsync(ProductionSite site, WebProxy proxy, FakeServer store, TestAuthority ca, params string[] names)
    {
        proxy.Routes[$"{StoreName}:443"] = async () =>
        {
            Socket socket = new(SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync(System.Net.IPAddress.Loopback, store.Url.Port);
            return new NetworkStream(socket, ownsSocket: true);
        };
        await site.BootAsync(names);
        foreach (string name in names)
            await site.TypeAsync(name, $"echo '{ca.Pem}' >/root/ca.pem; echo AWS_EC2_METADATA_DISABLED=true >>/etc/default/tenet");
        SiteHost[] hosts = [.. names.Select(name => new SiteHost(site.NodeOf(name)))];
        Array.ForEach(hosts, proxy.Serve);
        return hosts;
    }

    /// <returns>The command's errors.</returns>
    private async Task<string> RollsBackAsync(ProductionSite site, string machine, string command)
    {
        string before = await site.TypeAsync(machine, Settings);
        ToolResult result = await site.TryAsync(machine, command);
        output.WriteLine(result.Errors);
        Assert.True(result.ExitCode == 1 && result.Errors.Contains("the former settings are back, and the member serves", StringComparison.Ordinal), $"{result}");
        Assert.Equal(before, await site.TypeAsync(machine, Settings));
        Assert.EndsWith("kept", await site.TypeAsync(machine, "tenetctl get key --consistency=s"));
        return result.Errors;
    }
}
