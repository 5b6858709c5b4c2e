using Google.Protobuf;
using Tenet.Interop.Tests.Processes;
using Tenet.Interop.Tests.Wire;
using Tenet.Protocol.Authpb;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Interop.Tests.Auth;

/// <summary>Names and passwords as a terminal in Latin-1 sends them: to every member, of whatever program, they are the bytes that they are.</summary>
public sealed class NamesOfBytesTests
{
    private const string Mueller = "M\uDCFCller";
    private const string Moeller = "M\uDCF6ller";
    private const string Password = "p\uDCE4ss";
    private const string Mistyped = "p\uDCF6ss";

    [InteropFact]
    [Trait("Run", "Long")]
    public Task Latin1_names_written_by_etcd_work_in_Tenet() => PassOnAsync(Binaries.NewEtcd, Binaries.Subject);

    [InteropFact]
    [Trait("Run", "Long")]
    public Task Latin1_names_written_by_Tenet_work_in_etcd() => PassOnAsync(Binaries.Subject, Binaries.NewEtcd);

    private static async Task PassOnAsync(ServerBinary writer, ServerBinary reader)
    {
        using Scratch scratch = new();
        await using (ServerProcess first = await ServerProcess.StartAsync(writer, scratch["data"]))
        {
            await FillAsync(first);
            await CheckAsync(first);
            await first.StopAsync();
        }

        await using (ServerProcess second = await ServerProcess.StartAsync(reader, scratch["data"]))
        {
            await CheckAsync(second);
            string root = await LogInAsync(second, "root", Password);
            await CallAsync<AuthRoleDeleteResponse>(second, "RoleDelete", new AuthRoleDeleteRequest { Role = Moeller }, root);
            await CallAsync<AuthRoleAddResponse>(second, "RoleAdd", new AuthRoleAddRequest { Name = Moeller }, root);
            await CallAsync<AuthRoleGrantPermissionResponse>(second, "RoleGrantPermission", Grant(Moeller, "o"), root);
            await CallAsync<AuthUserGrantRoleResponse>(second, "UserGrantRole", new AuthUserGrantRoleRequest { User = Moeller, Role = Moeller }, root);
            await CheckAsync(second);
            await second.StopAsync();
        }

        await using ServerProcess again = await ServerProcess.StartAsync(writer, scratch["data"]);
        await CheckAsync(again);
    }

    /// <summary>Two users, each with a role of their own name, who differ in one byte.</summary>
    private static async Task FillAsync(ServerProcess server)
    {
        foreach ((string name, string key) in new[] { ("root", "r"), (Mueller, "u"), (Moeller, "o") })
        {
            await CallAsync<AuthUserAddResponse>(server, "UserAdd", new AuthUserAddRequest { Name = name, Password = Password });
            await CallAsync<AuthRoleAddResponse>(server, "RoleAdd", new AuthRoleAddRequest { Name = name });
            await CallAsync<AuthRoleGrantPermissionResponse>(server, "RoleGrantPermission", Grant(name, key));
            await CallAsync<AuthUserGrantRoleResponse>(server, "UserGrantRole", new AuthUserGrantRoleRequest { User = name, Role = name });
        }

        await CallAsync<AuthEnableResponse>(server, "AuthEnable", new AuthEnableRequest());
    }

    private static async Task CheckAsync(ServerProcess server)
    {
        await Assert.ThrowsAsync<InvalidOperationException>(() => LogInAsync(server, "root", Mistyped));
        await Assert.ThrowsAsync<InvalidOperationException>(() => LogInAsync(server, "M\uFFFDller", Password));
        string root = await LogInAsync(server, "root", Password);
        Assert.Equal([Moeller, Mueller, "root"], (await CallAsync<AuthUserListResponse>(server, "UserList", new AuthUserListRequest(), root)).Users);
        Assert.Equal([Moeller, Mueller, "root"], (await CallAsync<AuthRoleListResponse>(server, "RoleList", new AuthRoleListRequest(), root)).Roles);
        foreach ((string name, string own, string others) in new[] { (Mueller, "u", "o"), (Moeller, "o", "u") })
        {
            string token = await LogInAsync(server, name, Password);
            Assert.Equal([name], (await CallAsync<AuthUserGetResponse>(server, "UserGet", new AuthUserGetRequest { Name = name }, token)).Roles);
            Assert.Equal(0, (await ReadAsync(server, own, token)).Status);
            Assert.Equal("etcdserver: permission denied", (await ReadAsync(server, others, token)).Text);
        }
    }

    private static AuthRoleGrantPermissionRequest Grant(string role, string key) =>
        new() { Name = role, Perm = new Permission { PermType = Permission.Types.Type.Readwrite, Key = ByteString.CopyFromUtf8(key) } };

    private static async Task<string> LogInAsync(ServerProcess server, string name, string password) =>
        (await CallAsync<AuthenticateResponse>(server, "Authenticate", new AuthenticateRequest { Name = name, Password = password })).Token;

    private static Task<GrpcReply<RangeResponse>> ReadAsync(ServerProcess server, string key, string token) =>
        server.Client.Grpc.CallAsync<RangeResponse>("/etcdserverpb.KV/Range", new RangeRequest { Key = ByteString.CopyFromUtf8(key) }, token);

    private static async Task<T> CallAsync<T>(ServerProcess server, string method, IMessage request, string? token = null)
        where T : class, IMessage<T>, new() => (await server.Client.Grpc.CallAsync<T>($"/etcdserverpb.Auth/{method}", request, token)).Value;
}
