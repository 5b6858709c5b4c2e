namespace Tenet.Interop.Tests.Setup;

/// <summary>A certificate and its key, as whoever has a copy would use them.</summary>
internal sealed record Credential(string Certificate, string Key)
{
    public string[] Flags => ["--cert", Certificate, "--key", Key];

    public static Credential In(string directory) => new($"{directory}/tls.crt", $"{directory}/tls.key");

    public static async Task<Credential> IssueAsync(Installed machine, string user, params string[] flags)
    {
        string directory = machine[Path.GetRandomFileName()];
        await machine.ControlAsync(["user", "issue", user, "--output", directory, .. flags]);
        return In(directory);
    }

    public static Credential RootOf(Installed machine) => new Credential(machine["pki/root.crt"], machine["pki/root.key"]).CopyTo(machine);

    public static Credential PeerOf(Installed machine) => new Credential(machine["pki/peer.crt"], machine["pki/member.key"]).CopyTo(machine);

    public Credential CopyTo(Installed machine)
    {
        Credential copy = In(Directory.CreateDirectory(machine[Path.GetRandomFileName()]).FullName);
        File.Copy(Certificate, copy.Certificate);
        File.Copy(Key, copy.Key);
        return copy;
    }

    public async Task WorksAsync(params Installed[] machines)
    {
        foreach (Installed machine in machines)
            await Eventually.TrueAsync("the files work", async complaint => await ReadAsync(machine) is var read && (read.ExitCode == 0 || complaint.Note(read.Errors)));
    }

    public async Task IsRevokedAsync(params Installed[] machines)
    {
        foreach (Installed machine in machines)
        {
            await Eventually.TrueAsync("the files are revoked", async complaint =>
                await ReadAsync(machine) is var read && (read.Errors.Contains("certificate revoked", StringComparison.Ordinal) || complaint.Note($"{read}")));
        }
    }

    /// <summary>Reads a key below /app/ through the JSON gateway.</summary>
    public Task<ToolResult> ReadAsync(Installed machine) => CurlAsync(machine, $"https://127.0.0.1:{machine.Port}/v3/kv/range", "-d", """{"key":"L2FwcC9h"}""");

    public async Task<bool> OpensPeerPortAsync(Installed machine) => (await CurlAsync(machine, $"https://127.0.0.1:{machine.Port + 1}/members")).ExitCode == 0;

    private Task<ToolResult> CurlAsync(Installed machine, params string[] request) =>
        Tool.RunAsync("curl", ["--silent", "--show-error", "--fail", "--http1.1", "--noproxy", "*", "--cacert", machine["pki/ca.crt"], .. Flags, .. request]);
}
