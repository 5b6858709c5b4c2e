using Tenet.Interop.Tests.Processes;
using Tenet.Interop.Tests.Wire;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Interop.Tests.Auth;

/// <summary>Logins as they come after a restart, at a real member with the default cost of bcrypt.</summary>
public sealed class ManyLoginsTests
{
    [InteropFact]
    public async Task Two_hundred_logins_at_once_all_get_a_token_and_no_thread_has_a_lower_priority()
    {
        using Scratch scratch = new();
        await using ServerProcess server = await ServerProcess.StartAsync(Binaries.Subject, scratch["data"]);
        foreach (string command in (string[])["user add root:secret", "user grant-role root root", "auth enable"])
            Assert.Equal(0, (await Tool.RunAsync(Binaries.Etcdctl, ["--endpoints", server.Endpoint, "--command-timeout", "60s", .. command.Split(' ')])).ExitCode);

        AuthenticateRequest login = new() { Name = "root", Password = "secret" };
        var logins = Task.WhenAll(Enumerable.Range(0, 200).Select(_ => server.Client.Grpc.CallAsync<AuthenticateResponse>("/etcdserverpb.Auth/Authenticate", login)));
        HashSet<string> niceness = [];
        do
            niceness.UnionWith(Directory.GetDirectories($"/proc/{server.ProcessId}/task").Select(NicenessOf).OfType<string>());
        while (await Task.WhenAny(logins, Task.Delay(10)) != logins);

        Assert.Equal(200, (await logins).Select(static reply => reply.Value.Token).Distinct().Count());
        Assert.Equal(NicenessOf("/proc/self"), Assert.Single(niceness));
    }

    /// <summary>Reads field 19 of <c>stat</c>; null if the thread has ended.</summary>
    private static string? NicenessOf(string thread)
    {
        try
        {
            string stat = File.ReadAllText(Path.Combine(thread, "stat"));
            return stat[(stat.LastIndexOf(')') + 2)..].Split(' ')[16];
        }
        catch (IOException)
        {
            return null;
        }
    }
}
