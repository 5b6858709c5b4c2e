using Google.Protobuf;
using Tenet.Foundation.Randomness;
using Tenet.Protocol.Authpb;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Simulation.Calls;
using Tenet.Simulation.Worlds;
using Tenet.State.Mvcc;

namespace Tenet.Simulation.Workload;

/// <summary>Creates the users, turns authentication on, and keeps granting and revoking some permissions. Each user has a role with its own name.</summary>
internal sealed class Administrator(World world, ClientPort port, SeededRandom random)
{
    private const string Writer = "writer";
    private const string Limited = "limited";

    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(3);
    private static readonly Credentials[] Users = [new(Writer), new(Limited), new("root")];

    // Small keys begin with k, large ones with b, and those of locks with m.
    private static readonly AuthRoleGrantPermissionRequest[] Lasting =
    [
        Grant(Writer, Permission.Types.Type.Readwrite, "b", "n"),
        Grant(Writer, Permission.Types.Type.Write, "p", "q"),
        Grant(Limited, Permission.Types.Type.Read, "k", "l"),
        Grant(Limited, Permission.Types.Type.Write, "k0", "k3"),
        Grant(Limited, Permission.Types.Type.Readwrite, "b", "b10"),
        Grant(Limited, Permission.Types.Type.Readwrite, "m", "n"),
    ];

    private static readonly AuthRoleGrantPermissionRequest[] Changing =
    [
        Grant(Limited, Permission.Types.Type.Readwrite, "p", "q"),
        Grant(Limited, Permission.Types.Type.Read, "b10", "c"),
    ];

    /// <summary>A small key that one user may only write, and another may use only at times.</summary>
    public static ByteString ContestedKey { get; } = ByteString.CopyFromUtf8("p");

    /// <summary>The users take turns among the clients of each kind.</summary>
    public static Credentials UserOf(int client) => Users[client % Users.Length];

    public async Task SetUpAsync()
    {
        foreach (Credentials user in Users)
        {
            await InsistAsync<AuthUserAddResponse>(new AuthUserAddRequest { Name = user.User, Password = user.Password });
            await InsistAsync<AuthRoleAddResponse>(new AuthRoleAddRequest { Name = user.User });
            await InsistAsync<AuthUserGrantRoleResponse>(new AuthUserGrantRoleRequest { User = user.User, Role = user.User });
        }

        foreach (AuthRoleGrantPermissionRequest grant in Lasting)
            await InsistAsync<AuthRoleGrantPermissionResponse>(grant);
        await InsistAsync<AuthEnableResponse>(new AuthEnableRequest());
    }

    public async Task RunAsync()
    {
        while (!world.Load.IsStopping)
        {
            await world.Delay(random.NextDouble() * TimeSpan.FromSeconds(3));
            AuthRoleGrantPermissionRequest grant = Changing[random.Next(Changing.Length)];
            AuthRoleRevokePermissionRequest revoke = new() { Role = grant.Name, Key = grant.Perm.Key, RangeEnd = grant.Perm.RangeEnd };
            EtcdError? error = await (random.Chance(0.6) ? AskAsync<AuthRoleGrantPermissionResponse>(grant) : AskAsync<AuthRoleRevokePermissionResponse>(revoke));
            world.Calls.Add(CallEvent.PermissionChanges, error is null);
        }
    }

    private static AuthRoleGrantPermissionRequest Grant(string role, Permission.Types.Type type, string key, string end) =>
        new() { Name = role, Perm = new Permission { PermType = type, Key = ByteString.CopyFromUtf8(key), RangeEnd = ByteString.CopyFromUtf8(end) } };

    private async Task InsistAsync<T>(IMessage request)
        where T : class, IMessage, new()
    {
        // An attempt without an answer may have been carried out.
        while (await AskAsync<T>(request) is { } error && !error.Message.EndsWith("already exists", StringComparison.Ordinal))
            await world.Delay(TimeSpan.FromMilliseconds(100));
    }

    private async Task<EtcdError?> AskAsync<T>(IMessage request)
        where T : class, IMessage, new()
    {
        Outcome<T> outcome = await port.CallAsync<T>(world.PickForClient(random), request, MaxWait);
        world.Trace.Add(world.Now, TraceKind.Client, "a", 0, outcome.IsRefused ? 1 : 0, outcome.Error?.Message ?? (object)request);
        return outcome.Error;
    }
}
