using Tenet.Protocol.Authpb;

namespace Tenet.Client.Tests.Servers;

/// <summary>A user with one role. Its name, its password and its role are all <see cref="Name"/>.</summary>
internal static class LimitedUser
{
    public const string Name = "app";

    /// <summary>Enables authentication and returns a client of root. The user does not have its role yet.</summary>
    public static async Task<TenetClient> AddAsync(TestServer server, Permission.Types.Type permission, string prefix)
    {
        TenetClient root = server.Client(static options => (options.User, options.Password) = ("root", "rootpw"));
        await root.Auth.AddUserAsync("root", "rootpw");
        await root.Auth.GrantRoleAsync("root", "root");
        await root.Auth.AddUserAsync(Name, Name);
        await root.Auth.AddRoleAsync(Name);
        await root.Auth.GrantPermissionAsync(Name, permission, KeyRange.Prefix(prefix));
        await root.Auth.EnableAsync();
        return root;
    }

    public static void LogIn(TenetClientOptions options) => (options.User, options.Password) = (Name, Name);
}
