using Google.Protobuf;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.CommandLine;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Pki;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Ctl.Users;

/// <summary><c>user</c> and its sub-commands.</summary>
internal static class UserCommands
{
    public static Command Create(GlobalFlags globals) => new Command("user <subcommand>", "Manages users, with their passwords and certificates")
    {
        Group = CommandGroups.Authentication,
    }.Add(Add(globals), Delete(globals), Get(globals), List(globals), Passwd(globals), GrantRole(globals), RevokeRole(globals), IssueCommand.Create(globals))
        .Add(RevokeCommand.Create(globals, RevokeRole(globals)));

    private static Command Add(GlobalFlags globals)
    {
        Command command = new("add <user name or user:password> [options]", "Adds a new user")
        {
            ArgumentsWanted = "user add command requires user name as its argument",
            Example = "tenetctl user add shop",
        };
        Flag<bool> interactive = command.Flags.Switch("interactive", true, "Read password from stdin instead of interactive terminal");
        Flag<string> given = command.Flags.Text("new-user-password", "", "Supply password from the command line flag");
        Flag<bool> without = command.Flags.Switch("no-password", false, "Create a user without password (CN based auth only)");
        command.Run = async invocation =>
        {
            string name = invocation.RequireArgument();
            AuthUserAddRequest request = new() { Name = name, Options = new() { NoPassword = without.Value } };
            if (!without.Value)
            {
                int colon = name.IndexOf(':', StringComparison.Ordinal);
                if (given.Value.Length > 0)
                    request.Password = given.Value;
                else if (colon < 0)
                    request.Password = NewPassword.Read(invocation.Console, name, interactive.Value);
                else if (colon == 0)
                    throw new CommandException(ExitCode.BadArguments, "empty user name is not allowed");
                else
                    (request.Name, request.Password) = (name[..colon], name[(colon + 1)..]);
            }

            return await ChangeAsync(globals, invocation, AuthMethods.UserAdd, request, static response => response.Header, $"User {request.Name} created");
        };
        return command;
    }

    private static Command Delete(GlobalFlags globals) => new("delete <user name>", "Deletes a user")
    {
        ArgumentsWanted = "user delete command requires user name as its argument",
        Example = "tenetctl user delete shop",
        Run = async invocation =>
        {
            string name = invocation.RequireArgument();
            await using Session session = await Session.OpenAsync(globals, invocation);
            var unenforcing = await RevocationWarnings.ForeseeAsync(session, globals, name);
            AuthUserDeleteResponse response = await session.CallAsync(AuthMethods.UserDelete, new AuthUserDeleteRequest { Name = name });
            RevocationWarnings.Write(session, unenforcing);
            return Show(session, response, response.Header, $"User {name} deleted");
        },
    };

    private static Command Get(GlobalFlags globals)
    {
        Command command = new("get <user name> [options]", "Gets detailed information of a user")
        {
            ArgumentsWanted = "user get command requires user name as its argument",
            Example = "tenetctl user get shop --detail",
        };
        Flag<bool> detail = command.Flags.Switch("detail", false, "Show permissions of roles granted to the user");
        command.Run = async invocation =>
        {
            string name = invocation.RequireArgument();
            await using Session session = await Session.OpenAsync(globals, invocation);
            AuthUserGetResponse user = await session.CallAsync(AuthMethods.UserGet, new AuthUserGetRequest { Name = name });
            if (!detail.Value)
            {
                session.Display.Show(new()
                {
                    Message = user,
                    Simple = writer =>
                    {
                        writer.Line($"User: {writer.Name(name)}");
                        writer.Line($"Roles:{string.Concat(user.Roles.Select(role => " " + writer.Name(role)))}");
                    },
                });
                return ExitCode.Success;
            }

            invocation.Console.Out.Line($"User: {session.Display.Name(name)}");
            foreach (string role in user.Roles)
            {
                invocation.Console.Out.Line();
                AuthRoleGetResponse permissions = await session.CallAsync(AuthMethods.RoleGet, new AuthRoleGetRequest { Role = role });
                session.Display.Show(RoleReports.Role(role, permissions));
            }

            return ExitCode.Success;
        };
        return command;
    }

    private static Command List(GlobalFlags globals) => new("list", "Lists all users")
    {
        ArgumentsWanted = "user list command requires no arguments",
        Example = "tenetctl user list",
        Run = async invocation =>
        {
            await using Session session = await Session.OpenAsync(globals, invocation);
            AuthUserListResponse response = await session.CallAsync(AuthMethods.UserList, new AuthUserListRequest());
            session.Display.Show(new()
            {
                Message = response,
                Simple = writer =>
                {
                    foreach (string user in response.Users)
                        writer.Line(writer.Name(user));
                },
            });
            return ExitCode.Success;
        },
    };

    private static Command Passwd(GlobalFlags globals)
    {
        Command command = new("passwd <user name> [options]", "Changes password of user")
        {
            ArgumentsWanted = "user passwd command requires user name as its argument",
            Example = "tenetctl user passwd shop",
        };
        Flag<bool> interactive = command.Flags.Switch("interactive", true, "If true, read password from stdin instead of interactive terminal");
        command.Run = async invocation =>
        {
            string name = invocation.RequireArgument();
            AuthUserChangePasswordRequest request = new() { Name = name, Password = NewPassword.Read(invocation.Console, name, interactive.Value) };
            return await ChangeAsync(globals, invocation, AuthMethods.UserChangePassword, request, static response => response.Header, "Password updated");
        };
        return command;
    }

    private static Command GrantRole(GlobalFlags globals) => new("grant-role <user name> <role name>", "Grants a role to a user")
    {
        ArgumentsWanted = "user grant command requires user name and role name as its argument",
        Example = "tenetctl user grant-role shop reader",
        Run = async invocation =>
        {
            (string user, string role) = UserAndRole(invocation);
            AuthUserGrantRoleRequest request = new() { User = user, Role = role };
            return await ChangeAsync(globals, invocation, AuthMethods.UserGrantRole, request, static response => response.Header, $"Role {role} is granted to user {user}");
        },
    };

    private static Command RevokeRole(GlobalFlags globals) => new("revoke-role <user name> <role name>", "Revokes a role from a user")
    {
        ArgumentsWanted = "user revoke-role requires user name and role name as its argument",
        Example = "tenetctl user revoke-role shop reader",
        Run = async invocation =>
        {
            (string user, string role) = UserAndRole(invocation);
            AuthUserRevokeRoleRequest request = new() { Name = user, Role = role };
            return await ChangeAsync(globals, invocation, AuthMethods.UserRevokeRole, request, static response => response.Header, $"Role {role} is revoked from user {user}");
        },
    };

    /// <summary>Sends a request that changes users or roles, and prints the result.</summary>
    public static async Task<int> ChangeAsync<TRequest, TResponse>(
        GlobalFlags globals, Invocation invocation, ClientMethod<TRequest, TResponse> method, TRequest request, Func<TResponse, ResponseHeader> header, string done)
        where TRequest : class
        where TResponse : class, IMessage
    {
        await using Session session = await Session.OpenAsync(globals, invocation);
        TResponse response = await session.CallAsync(method, request);
        return Show(session, response, header(response), done);
    }

    private static int Show(Session session, IMessage response, ResponseHeader header, string done)
    {
        session.Display.Show(new()
        {
            Message = response,
            Simple = writer => writer.Line(writer.Name(done)),
            Fields = writer => writer.Header(header),
        });
        return ExitCode.Success;
    }

    private static (string User, string Role) UserAndRole(Invocation invocation) =>
        invocation.Arguments is [string user, string role] ? (user, role) : throw invocation.Command.WrongArguments(invocation.Arguments.Count);
}
