using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.CommandLine;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Keys;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Ctl.Leases;

/// <summary><c>lease revoke</c></summary>
internal static class LeaseRevokeCommand
{
    public static Command Create(GlobalFlags globals)
    {
        Command command = new("revoke <leaseID>", "Revokes leases")
        {
            ArgumentsWanted = "lease revoke command needs 1 argument",
            Description = """
                Revokes leases.

                --unused revokes all leases that have no keys, also those that a client still renews. Such a client loses its session: renewals,
                puts and locks with that lease fail until it gets a new one. Each lease is checked just before its revocation, and a key that is
                attached between the two is deleted. --command-timeout applies to each call, and its default is 5m for as long as a member answers.
                """,
            Example = "tenetctl lease revoke 694d77aa9e38260f",
        };
        Flag<bool> unused = command.Flags.Switch("unused", false, "revoke all leases that have no keys, instead of one by its ID");
        command.Run = async invocation => unused.Value ? await RevokeUnusedAsync(globals, invocation) : await RevokeOneAsync(globals, invocation);
        return command;
    }

    private static async Task<int> RevokeOneAsync(GlobalFlags globals, Invocation invocation)
    {
        long lease = LeaseText.Parse(invocation.RequireArgument(), "bad lease ID arg");
        await using Session session = await Session.OpenAsync(globals, invocation);
        try
        {
            session.Display.Show(LeaseReports.Revoke(lease, await session.TryCallAsync(LeaseMethods.LeaseRevoke, new() { ID = lease }, session.Bounded)));
        }
        catch (CallException exception)
        {
            throw session.ToCommandException(exception, ExitCode.Error, static text => $"failed to revoke lease ({text})");
        }

        return ExitCode.Success;
    }

    private static async Task<int> RevokeUnusedAsync(GlobalFlags globals, Invocation invocation)
    {
        if (invocation.Arguments.Count != 0)
            throw new CommandException(ExitCode.BadArguments, "`--unused` and a lease ID cannot be given at the same time, choose one");
        await using Session session = await Session.OpenAsync(globals, invocation);
        (ResponseHeader header, long revoked) = await new UnusedLeases(session, new(session, globals)).RevokeAsync();
        session.Display.Show(LeaseReports.RevokeUnused(header, revoked));
        return ExitCode.Success;
    }
}
