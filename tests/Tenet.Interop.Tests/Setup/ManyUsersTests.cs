using System.Diagnostics;
using System.Security.Cryptography;
using Google.Protobuf;
using Tenet.Client;
using Tenet.Client.Calls;
using Tenet.Interop.Tests.Shipped.Runtime;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Features.Pki;
using Tenet.Server.Records;
using Xunit.Abstractions;

namespace Tenet.Interop.Tests.Setup;

/// <summary>Users keep no machine from joining, and a restore ends no user's files.</summary>
[Trait("Run", "Long")]
public sealed class ManyUsersTests(ITestOutputHelper output) : IAsyncLifetime
{
    private static readonly string[] Routine = ["added a user", "request stats", "apply request took too long"];

    private readonly Installed _first = new("n1");
    private readonly Installed _second = new("n2");

    private long RecordBytes => new FileInfo(_first["pki/record"]).Length;

    public Task InitializeAsync() => Task.CompletedTask;

    /// <summary>A client sees only that its connection has ended. The members' logs say why.</summary>
    public async Task DisposeAsync()
    {
        foreach (Installed machine in (Installed[])[_first, _second])
        {
            int? exitCode = machine.Member?.ExitCode;
            await machine.DisposeAsync();
            output.WriteLine($"{machine.Url} {(exitCode is null ? "has not exited" : $"has exited with {exitCode}")}:\n{NotableLines(machine.Member?.Log ?? "")}");
        }
    }

    [Fact]
    public async Task Ten_thousand_users_expire_and_a_machine_joins()
    {
        await _first.ServeAsync("init");
        Credential app = await Credential.IssueAsync(_first, "app", "--prefix=/app/", "--valid-for=90d");
        Task issuing = IssueAsync(_first, 10_000, "ci", seconds: 2);
        while (!issuing.IsCompleted)
            await _first.ControlAsync("token", "revoke", (await _first.ControlAsync("token", "create")).Split('.')[1]);
        await issuing;
        await Eventually.TrueAsync("the expired users have left the record", () => RecordBytes < 32 * 1024);

        await _second.ServeAsync("join", await _first.ControlAsync("token", "create"));
        await app.WorksAsync(_first, _second);
        Assert.Contains("give --valid-for", (await _first.TryControlAsync("user", "issue", "ci0", "--output", _first["ci0"])).Errors);
        await _first.ControlAsync("user", "delete", "ci0");
        await _first.ControlAsync("ca", "rotate");
        Assert.Contains("new CA: user app. ", (await _first.TryControlAsync("ca", "retire")).Errors);
    }

    /// <summary>Long names make the record larger than the largest request of a client.</summary>
    [Fact]
    public async Task Thousands_of_valid_users_hold_up_no_machine_and_no_revocation()
    {
        await _first.ServeAsync("init");
        Credential app = await Credential.IssueAsync(_first, "app", "--prefix=/app/");
        Credential lost = await Credential.IssueAsync(_first, "lost", "--prefix=/app/");
        await IssueAsync(_first, 6000, new string('x', 60), seconds: 86400);
        await Eventually.TrueAsync("the record is large", () => RecordBytes > 1536 * 1024);

        await _first.ControlAsync("quota", "set", "/app/", "--keys=10");
        await _second.ServeAsync("join", await _first.ControlAsync("token", "create"));
        await Task.WhenAll(IssueAsync(_first, 500, "first", seconds: 86400), IssueAsync(_second, 500, "second", seconds: 86400));
        await _second.ControlAsync("user", "revoke", "lost");
        await _first.ControlAsync("ca", "rotate");
        Assert.Contains(" and 6981 more", (await _first.TryControlAsync("ca", "retire")).Errors);
        await _first.ControlAsync("snapshot", "save", _first["saved.db"]);
        await Task.WhenAll(app.WorksAsync(_first, _second), lost.IsRevokedAsync(_first, _second));

        await _second.Member!.StopAsync();
        await RestoreAsync(_first, "--snapshot", _first["saved.db"]);
        await Task.WhenAll(app.WorksAsync(_first), lost.IsRevokedAsync(_first));
    }

    [Fact]
    public async Task A_second_restore_brings_back_the_files_that_nobody_has_ended()
    {
        await _first.ServeAsync("init");
        await _first.ControlAsync("snapshot", "save", _first["early.db"]);
        Credential app = await Credential.IssueAsync(_first, "app", "--prefix=/app/");
        Credential deleted = await Credential.IssueAsync(_first, "deleted", "--prefix=/app/");
        Credential replaced = await Credential.IssueAsync(_first, "replaced", "--prefix=/app/");
        await _first.ControlAsync("snapshot", "save", _first["late.db"]);
        await _first.ControlAsync("user", "delete", "deleted");

        await RestoreAsync(_first, "--snapshot", _first["early.db"]);
        await Eventually.TrueAsync("it names them", async _ => (await _first.ControlAsync("ca", "status")).Contains("brings them back: app, replaced.", StringComparison.Ordinal));
        await _first.ControlAsync("user", "add", "replaced", "--no-password");
        await RestoreAsync(_first, "--snapshot", _first["late.db"]);
        await Task.WhenAll(app.WorksAsync(_first), deleted.IsRevokedAsync(_first), replaced.IsRevokedAsync(_first));

        // A new machine learns of the user only from the second snapshot.
        await _first.Member!.StopAsync();
        await _second.ServeAsync("init", "--snapshot", _first["early.db"], "--backup-key-file", _first["pki/backup.keys"]);
        await RestoreAsync(_second, "--snapshot", _first["late.db"]);
        await Credential.IssueAsync(_second, "other", "--prefix=/app/");
        await app.WorksAsync(_second);
    }

    [Fact]
    public async Task A_record_that_an_older_version_has_filled_recovers_and_goes_back()
    {
        ServerBinary older = await Host.ReleasedMemberAsync("5eb17f80");
        Func<string, ServerBinary> olderPrograms = name => name == "tenet" ? older : Binaries.Built(name);
        _first.Programs = olderPrograms;
        await _first.ServeAsync("init");
        Credential app = await Credential.IssueAsync(_first, "app", "--prefix=/app/");
        Credential lost = await Credential.IssueAsync(_first, "lost", "--prefix=/app/");
        await _first.ControlAsync("user", "revoke", "lost");
        CallException full = await Assert.ThrowsAnyAsync<CallException>(() => IssueAsync(_first, 2000, new string('x', 60), seconds: 1, callers: 1));
        Assert.Contains("record is full", full.Message);

        await ChangeToAsync(Binaries.Built);
        await Eventually.TrueAsync("the expired users have left the record", () => RecordBytes < RecordSize.OthersMax / 8);
        Credential late = await Credential.IssueAsync(_first, "late", "--prefix=/app/", "--valid-for=1h");
        await ChangeToAsync(olderPrograms);
        await _second.ServeAsync("join", await _first.ControlAsync("token", "create"));
        await Task.WhenAll(app.WorksAsync(_first, _second), late.WorksAsync(_first, _second), lost.IsRevokedAsync(_first, _second));

        async Task ChangeToAsync(Func<string, ServerBinary> programs)
        {
            await _first.Member!.StopAsync();
            _first.Programs = programs;
            await _first.ServeAsync("init");
        }
    }

    /// <summary>Leaves out the lines that each user causes, which would hide all others.</summary>
    private static string NotableLines(string log) =>
        RunningProgram.LastLines(string.Join('\n', log.Split('\n').Where(static line => !Routine.Any(text => line.Contains(text, StringComparison.Ordinal)))), 60);

    private static async Task RestoreAsync(Installed machine, params string[] source)
    {
        await machine.Member!.StopAsync();
        Directory.Delete(machine["data/member"], recursive: true);
        await machine.ServeAsync(["init", .. source]);
    }

    /// <summary>Makes the calls of <c>user issue</c>, without a process for each user.</summary>
    private async Task IssueAsync(Installed machine, int count, string prefix, long seconds, int callers = 64)
    {
        await using TenetClient client = new(new TenetClientOptions { ConnectionFile = machine["pki/connection.json"] });
        using ECDsa key = Authority.NewKey();
        ByteString publicKey = ByteString.CopyFrom(key.ExportSubjectPublicKeyInfo());
        CallOptions options = new() { Timeout = Eventually.Limit };
        Stopwatch elapsed = Stopwatch.StartNew();
        await Parallel.ForAsync(0, count, new ParallelOptions { MaxDegreeOfParallelism = callers }, async (number, cancellation) =>
        {
            await client.Invoker.UnaryAsync(ClientMethod.Of(Routes.UserAdd), new AuthUserAddRequest { Name = $"{prefix}{number}", Options = new() { NoPassword = true } }, options, cancellation);
            await client.Invoker.UnaryAsync(ClientMethod.Of(Routes.PkiIssue), new IssueRequest { User = $"{prefix}{number}", PublicKey = publicKey, Seconds = seconds }, options, cancellation);
        });
        output.WriteLine($"{count} users in {elapsed.Elapsed.TotalSeconds:F1} s; the record has {RecordBytes} bytes");
    }
}
