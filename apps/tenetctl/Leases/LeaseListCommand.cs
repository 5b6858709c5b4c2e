using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.CommandLine;
using Tenet.Ctl.Connection;

namespace Tenet.Ctl.Leases;

/// <summary><c>lease list</c></summary>
internal static class LeaseListCommand
{
    public static Command Create(GlobalFlags globals) => new("list", "List all active leases")
    {
        Example = "tenetctl lease list",
        Run = async invocation =>
        {
            await using Session session = await Session.OpenAsync(globals, invocation);
            try
            {
                session.Display.Show(LeaseReports.List(await session.TryCallAsync(LeaseMethods.LeaseLeases, new())));
            }
            catch (CallException exception)
            {
                throw session.ToCommandException(exception, ExitCode.BadConnection);
            }

            return ExitCode.Success;
        },
    };
}
