using System.Buffers.Binary;
using System.Diagnostics;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using Tenet.Archive;
using Tenet.Foundation.Checksums;
using Tenet.Foundation.Files;
using Tenet.Interop.Tests.Processes;
using Tenet.Interop.Tests.Shipped.Runtime;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Features.Pki;
using Tenet.Server.Records;
using Xunit.Abstractions;

namespace Tenet.Interop.Tests.Setup;

/// <summary>Follows docs/operations/credentials.md.</summary>
[Trait("Run", "Long")]
public sealed class CredentialTests(ITestOutputHelper output) : IAsyncLifetime
{
    private const string Restart = "systemctl restart tenet";

    private readonly Installed _first = new("n1");
    private readonly Installed _second = new("n2");
    private readonly Installed _third = new("n3");

    private Installed[] All => [_first, _second, _third];

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => Task.WhenAll(All.Select(static machine => machine.DisposeAsync().AsTask()));

    [InteropFact]
    public async Task A_revocation_ends_files_and_watches_at_every_member()
    {
        await FoundAsync();
        await FollowAsync(_first, "Users' files");
        Credential lost = Credential.In(_first["app"]).CopyTo(_first);
        Credential other = await Credential.IssueAsync(_first, "other", "--prefix=/app/");
        await _first.ControlAsync("put", "/app/a", "before");
        await using RunningProgram watch = RunningProgram.Start(ServerBinary.Native("etcdctl", Binaries.Etcdctl), [.. At(_second, lost), "watch", "--rev=1", "/app/a"]);
        await Eventually.TrueAsync("the watch runs", () => watch.Log.Contains("before", StringComparison.Ordinal));

        await _third.Member!.StopAsync();
        ToolResult revoked = await _first.TryControlAsync("user", "revoke", "app");
        Stopwatch since = Stopwatch.StartNew();
        Assert.Matches("^warning: n3 has not confirmed[^\n]*\n$", revoked.Errors);
        Assert.Contains("certificate revoked", (await lost.ReadAsync(_second)).Errors);
        await Eventually.TrueAsync("the watch has ended", () => _second.Member!.Log.Contains("ended connection on client", StringComparison.Ordinal));
        output.WriteLine($"the watch ended after {since.ElapsedMilliseconds} ms");
        await _first.ControlAsync("put", "/app/a", "secret");
        await _third.ServeAsync("init");
        Assert.Contains("certificate revoked", (await lost.ReadAsync(_third)).Errors);
        Assert.Contains("tls: revoked certificate", (await _first.TryControlAsync([.. lost.Flags, "get", "/app/a"])).Errors);

        Credential fresh = Credential.In(_first["app"]);
        await Tool.OutputAsync("chmod", "640", fresh.Key);
        await FollowAsync(_first, "Lost files");
        Assert.StartsWith("640", await Tool.OutputAsync("stat", "--format=%a", fresh.Key));
        await fresh.WorksAsync(All);
        Assert.NotEqual(File.ReadAllText(lost.Key), File.ReadAllText(fresh.Key));
        using X509Certificate2 issued = X509CertificateLoader.LoadCertificateFromFile(fresh.Certificate);
        Assert.InRange((issued.NotAfter.ToUniversalTime() - DateTime.UtcNow).TotalDays, 29.9, 30);
        Assert.Contains(issued.SerialNumber, await _second.ControlAsync("ca", "status"), StringComparison.OrdinalIgnoreCase);
        Assert.Contains("user app)", (await _second.TryControlAsync("status")).Output);

        Credential root = Credential.RootOf(_second);
        await Tool.OutputAsync(Binaries.Etcdctl, [.. At(_second, root), "user", "delete", "app"]);
        await Tool.OutputAsync(Binaries.Etcdctl, [.. At(_third, root), "user", "add", "app", "--no-password"]);
        await (await Credential.IssueAsync(_first, "app", "--prefix=/app/")).WorksAsync(All);
        await fresh.IsRevokedAsync(All);

        Credential laptop = await Credential.IssueAsync(_first, "root");
        await _first.ControlAsync("user", "revoke", "root");
        foreach (Installed machine in All)
            await machine.ControlAsync("put", "a", "1");
        await Task.WhenAll(root.IsRevokedAsync(All), laptop.IsRevokedAsync(All), other.WorksAsync(All));
        Assert.NotEqual(File.ReadAllText(root.Key), File.ReadAllText(_second["pki/root.key"]));
        Assert.DoesNotContain("secret", watch.Log);
    }

    [InteropFact]
    public async Task An_expired_client_is_told_so_and_the_member_names_it()
    {
        await _first.ServeAsync("init", $"--audit-log={_first["audit.log"]}");
        Credential brief = await Credential.IssueAsync(_first, "app", "--prefix=/app/", "--valid-for=1s");
        await Eventually.TrueAsync("it has expired", async _ => (await brief.ReadAsync(_first)).Errors.Contains("certificate expired", StringComparison.Ordinal));
        Assert.Contains("tls: expired certificate", (await Tool.RunAsync(Binaries.Etcdctl, [.. At(_first, brief), "--command-timeout=2s", "get", "/app/a"])).Errors);
        Assert.Contains("tls: expired certificate", (await _first.TryControlAsync([.. brief.Flags, "get", "/app/a"])).Errors);
        Assert.Matches("rejected connection.*has expired.*\"name\":\"app\"", _first.Member!.Log);
        Assert.Contains("\ntenet_user_certificate_expiry_timestamp_seconds", await Tool.OutputAsync("curl", "--silent", "--noproxy", "*", $"http://127.0.0.1:{_first.Port + 2}/metrics"));

        await _first.ControlAsync("ca", "rotate");
        Assert.Matches("machine/renew.*new keys", File.ReadAllText(_first["audit.log"]));
    }

    [Fact]
    public async Task A_full_record_refuses_no_revocation_even_of_a_machine_that_has_never_run()
    {
        await _second.SetUpAsync("join", await _first.ServeAsync("init"));
        string added = await _first.ControlAsync("member", "add", "n2", "--learner", $"--peer-urls=https://127.0.0.1:{_second.Port + 1}");
        await Eventually.TrueAsync("the addition is recorded", () => RecordOf(_first).Machines.Any(static machine => machine.WasAdded));
        await _first.Member!.StopAsync();
        ClusterRecord full = RecordOf(_first);
        full.Revision += 10;
        full.Ca.EarlierPins.Add(new string('0', RecordSize.OthersMax));
        byte[] bytes = [0, 0, 0, 0, .. full.ToByteArray()];
        BinaryPrimitives.WriteUInt32BigEndian(bytes, Crc32C.Compute(full.ToByteArray()));
        await File.WriteAllBytesAsync(_first["pki/record"], bytes);
        await _first.ServeAsync("init");

        Assert.Contains("record is full", (await _first.TryControlAsync("token", "create")).Errors);
        await Credential.RootOf(_second).WorksAsync(_first);
        await _first.ControlAsync("member", "remove", added.Split(' ', StringSplitOptions.RemoveEmptyEntries)[1]);
        await Credential.RootOf(_second).IsRevokedAsync(_first);
        Credential root = Credential.RootOf(_first);
        await _first.ControlAsync("user", "revoke", "root");
        await root.IsRevokedAsync(_first);
    }

    [Fact]
    public async Task A_removed_machine_loses_its_keys_and_joins_with_new_ones()
    {
        await FoundAsync();
        (Credential root, Credential peer) = (Credential.RootOf(_third), Credential.PeerOf(_third));
        await _third.Member!.KillAsync();
        await RemoveThirdAsync();
        await root.IsRevokedAsync(_first, _second);
        Assert.False(await peer.OpensPeerPortAsync(_first));

        // As `member replace` does at the same address.
        Directory.Delete(_third["data/member"], recursive: true);
        await Eventually.TrueAsync("it is added", async _ => (await _first.TryControlAsync("member", "add", "n3", $"--peer-urls=https://127.0.0.1:{_third.Port + 1}")).ExitCode == 0);
        await _third.ServeAsync("init");
        Assert.True(await peer.OpensPeerPortAsync(_first));

        await RemoveThirdAsync();
        Assert.Equal(0, await _third.Member.EndsAsync());
        Directory.Delete(_third["data/member"], recursive: true);
        await _third.ServeAsync("join", await _first.ControlAsync("token", "create"));
        await Credential.RootOf(_third).WorksAsync(All);
        await root.IsRevokedAsync(All);
        Assert.False(await peer.OpensPeerPortAsync(_first));
    }

    [InteropFact]
    public async Task A_new_CA_brings_new_keys_without_a_failed_call()
    {
        await FoundAsync();
        Credential app = await Credential.IssueAsync(_first, "app", "--prefix=/app/");
        Credential[] peers = [.. All.Select(Credential.PeerOf)];
        await Tool.OutputAsync("cp", "-a", _third["pki"], _third["copy"]);
        Task rotated = RotateAsync();
        await Task.WhenAll(All.Select(WriteAsync).Append(rotated));

        await _third.Member!.StopAsync();
        Directory.Delete(_third["pki"], recursive: true);
        Directory.Move(_third["copy"], _third["pki"]);
        await _third.Start("init").EndsAsync();
        Assert.Contains("removed", _third.Member.Log);
        Assert.Equal(RecordOf(_first).OldCa.Pin, RecordOf(_third).Ca.Pin);

        async Task RotateAsync()
        {
            await _first.ControlAsync("ca", "rotate");
            foreach (Credential peer in peers)
                Assert.False(await peer.OpensPeerPortAsync(_first));
            foreach (Installed machine in All)
                await machine.ControlAsync("endpoint", "health", "--cluster");
        }

        async Task WriteAsync(Installed machine)
        {
            while (!rotated.IsCompleted)
                await Tool.OutputAsync(Binaries.Etcdctl, [.. At(machine, app), "put", "/app/a", "1"]);
        }
    }

    [Fact]
    public async Task A_machine_that_is_killed_at_each_step_of_its_new_key_comes_back()
    {
        await FoundAsync();
        foreach (string file in (string[])["member.key.next", "peer.crt.next", "server.crt.next", "root.key.next", "root.crt.next"])
        {
            Credential old = Credential.PeerOf(_third);

            // A directory in the place of its temporary file holds the machine before this step.
            DirectoryInfo obstacle = Directory.CreateDirectory(_third[$"pki/{file}.tmp"]);
            Task rotating = _first.TryControlAsync("ca", "rotate");
            await Eventually.TrueAsync($"it stands before {file}", () => _third.Member!.Log.Contains(obstacle.Name, StringComparison.Ordinal));
            await _third.Member!.KillAsync();
            obstacle.Delete();
            if (file == "root.key.next")
            {
                // As if it had been killed between the renaming of the key and that of its certificate.
                File.Move(_third["pki/peer.crt"], _third["pki/peer.crt.next"]);
                File.Copy(old.Certificate, _third["pki/peer.crt"]);
            }

            await _third.ServeAsync("init");
            await rotating;
            await AllHaveNewKeysAsync();
            Assert.NotEqual(File.ReadAllText(old.Key), File.ReadAllText(_third["pki/member.key"]));
            await _third.ControlAsync("put", "a", file);
        }
    }

    [Fact]
    public async Task The_steps_of_the_page_end_a_stolen_disk()
    {
        await FoundAsync();
        await FollowAsync(_first, "Users' files");
        await _third.Member!.KillAsync();
        ArchiveKeys stolen = ArchiveKeys.Read(OsFileSystem.Instance, _third["pki/backup.keys"]);
        (Credential root, Credential peer) = (Signed("root"), Signed(ClusterCa.PeerName));
        await Eventually.TrueAsync("the member is removed", async _ => (await TypeAsync(_first, Block("A stolen disk", 0))).ExitCode == 0);
        await root.WorksAsync(_first);
        Assert.True(await peer.OpensPeerPortAsync(_first));

        File.Copy(_first["new.key"], _second["new.key"]);
        foreach ((Installed machine, int block) in ((Installed, int)[])[(_first, 1), (_second, 1), (_first, 2), (_second, 2), (_first, 3), (_first, 4)])
            await FollowAsync(machine, "A stolen disk", block);
        foreach (Installed machine in All[..2])
        {
            await Credential.In(_first["app"]).WorksAsync(machine);
            Assert.NotEqual(0, (await root.ReadAsync(machine)).ExitCode);
            Assert.False(await peer.OpensPeerPortAsync(machine));
            Assert.Throws<CryptographicException>(() => RecordOf(machine).Ca.Open(stolen));
        }

        await _third.Start("init").EndsAsync();
        Assert.NotEqual(RecordOf(_first).Ca.Pin, RecordOf(_third).Ca.Pin);

        Credential Signed(string name)
        {
            using ECDsa key = Authority.NewKey();
            Credential made = Credential.In(Directory.CreateDirectory(_third[Path.GetRandomFileName()]).FullName);
            File.WriteAllText(made.Key, key.ExportPkcs8PrivateKeyPem());
            File.WriteAllText(made.Certificate, RecordOf(_third).Ca.Open(stolen).Issue(new Subject(name, [], IsClient: true), new PublicKey(key), DateTimeOffset.UtcNow, TimeSpan.MaxValue));
            return made;
        }
    }

    [Fact]
    public async Task Files_of_an_older_version_work_until_they_are_taken_back()
    {
        ServerBinary older = await Host.ReleasedMemberAsync("9f33e778");
        foreach (Installed machine in All)
            machine.Programs = name => name == "tenet" ? older : Binaries.Built(name);
        await FoundAsync();
        Credential app = await Credential.IssueAsync(_first, "app", "--prefix=/app/");
        Credential deleted = await Credential.IssueAsync(_first, "gone", "--prefix=/app/");
        Credential laptop = await Credential.IssueAsync(_first, "root");
        Assert.Contains("n1 runs an older version", (await _first.TryControlAsync("user", "delete", "gone")).Errors);
        (Credential root, Credential peer) = (Credential.RootOf(_third), Credential.PeerOf(_third));

        await UpgradeAsync(_first);
        Credential late = await Credential.IssueAsync(_second, "late", "--prefix=/app/");
        await Task.WhenAll(app.WorksAsync(All), late.WorksAsync(All), root.WorksAsync(All));
        await (await Credential.IssueAsync(_first, "gone", "--prefix=/app/")).WorksAsync(All);
        await deleted.IsRevokedAsync(_first);
        Assert.Contains("nothing was revoked", (await _second.TryControlAsync("user", "revoke", "app")).Errors);
        Assert.Contains("n2 runs an older version", (await _first.TryControlAsync("user", "revoke", "app")).Errors);
        Assert.Contains("accepts revoked certificates", (await _first.TryControlAsync("status")).Output);
        Assert.Contains("on an upgraded machine", (await _second.TryControlAsync("user", "issue", "app", "--output", _second["app"])).Errors);

        await RemoveThirdAsync();
        await root.IsRevokedAsync(_first);
        Assert.False(await peer.OpensPeerPortAsync(_first));
        Assert.Contains("keys from an earlier CA", await _first.ControlAsync("ca", "rotate"));
        await UpgradeAsync(_second);
        await Eventually.TrueAsync("both have new keys", async _ => !(await _second.ControlAsync("ca", "status")).Contains("earlier CA", StringComparison.Ordinal));
        await Task.WhenAll(app.IsRevokedAsync(All[..2]), root.IsRevokedAsync(All[..2]), laptop.WorksAsync(All[..2]), late.WorksAsync(All[..2]));

        static async Task UpgradeAsync(Installed machine)
        {
            await machine.Member!.StopAsync();
            machine.Programs = Binaries.Built;
            await machine.ServeAsync("init");
        }
    }

    private static string[] At(Installed machine, Credential files) => [$"--endpoints=https://127.0.0.1:{machine.Port}", "--cacert", machine["pki/ca.crt"], .. files.Flags];

    private static ClusterRecord RecordOf(Installed machine) => ClusterRecord.Parser.ParseChecked(File.ReadAllBytes(machine["pki/record"]).AsSpan(sizeof(uint)));

    private static string Block(string heading, int number) => ShippedFiles.Blocks("docs/operations/credentials.md", heading, "sh")[number];

    private static Task<ToolResult> TypeAsync(Installed machine, string commands)
    {
        ServerBinary tool = Binaries.Built("tenetctl");
        string script = $"cd \"$0\"; export TENET_DIR=$PWD; tool=(\"$@\"); tenetctl() {{ \"${{tool[@]}}\" \"$@\"; }}\n{commands.Replace("/etc/tenet/", "", StringComparison.Ordinal)}";
        return Tool.RunAsync("bash", ["-ec", script, machine[""], tool.FileName, .. tool.Prefix]);
    }

    private static async Task FollowAsync(Installed machine, string heading, int number = 0)
    {
        string[] parts = Block(heading, number).Split(Restart);
        Host.Succeeded(await TypeAsync(machine, parts[0]), parts);
        if (parts.Length == 1)
            return;
        await machine.Member!.StopAsync();
        await machine.ServeAsync("init");
    }

    private async Task FoundAsync()
    {
        string token = await _first.ServeAsync("init");
        await Task.WhenAll(_second.ServeAsync("join", token), _third.ServeAsync("join", token));
        await AllHaveNewKeysAsync();
    }

    private Task AllHaveNewKeysAsync() => Eventually.TrueAsync("all have reported the one CA", () => All.Select(RecordOf).All(static record =>
        record is { OldCa: null, Machines.Count: 3 } && record.Machines.All(machine => machine.Ca == record.Ca.Pin && !MachineKeys.IsDue(record, machine.Key))));

    private async Task RemoveThirdAsync()
    {
        string id = (await _first.ControlAsync("member", "list")).Split('\n').Single(static line => line.Contains(", n3,", StringComparison.Ordinal)).Split(',')[0];
        await Eventually.TrueAsync("n3 is removed", async complaint => await _first.TryControlAsync("member", "remove", id) is var removal && (removal.ExitCode == 0 || complaint.Note(removal.Errors)));
    }
}
