using System.Threading.Channels;
using Tenet.Client;
using Tenet.Client.Calls;
using Tenet.CommandLine;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Keys;
using Tenet.Ctl.Output;
using Tenet.Ctl.Processes;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Ctl.Leases;

/// <summary><c>lease keep-alive</c></summary>
internal static class LeaseKeepAliveCommand
{
    private const int AnswersMax = 16;

    public static Command Create(GlobalFlags globals)
    {
        Command command = new("keep-alive [options] <leaseID>", "Keeps leases alive (renew)")
        {
            ArgumentsWanted = "lease keep-alive command needs lease ID as argument",
            Example = "tenetctl lease keep-alive 694d77aa9e38260f",
        };
        Flag<bool> once = command.Flags.Switch("once", false, "Resets the keep-alive time to its original value and exits immediately");
        command.Run = async invocation =>
        {
            long lease = LeaseText.Parse(invocation.RequireArgument(), "bad lease ID arg");
            await using Session session = await Session.OpenAsync(globals, invocation);
            if (once.Value)
                session.Display.Show(LeaseReports.KeepAlive(await OnceAsync(session, lease)));
            else
            {
                ProcessSignals.Register();
                BrokenPipe.EndsProcess(invocation.Console);
                await FollowAsync(session, lease);
            }

            return ExitCode.Success;
        };
        return command;
    }

    private static async Task<LeaseKeepAliveResponse> OnceAsync(Session session, long lease)
    {
        try
        {
            return await session.Client.Leases.RenewAsync(lease, session.Bounded.Timeout, session.Cancellation);
        }
        catch (CallException exception)
        {
            throw session.ToCommandException(exception, ExitCode.BadConnection);
        }
    }

    private static async Task FollowAsync(Session session, long lease)
    {
        if (await KeepAsync(session, lease) is { } problem)
            throw new CommandException(ExitCode.BadConnection, $"the lease is no longer kept alive: {TerminalText.Safe(problem)}");
        if (session.Display.Format == OutputFormat.Simple)
            session.Console.Out.Line($"lease {lease:x16} expired or revoked.");
    }

    /// <summary>Shows the renewals until the client has lost the lease. It is never revoked here.</summary>
    /// <returns>Why the renewals have failed; null if the lease does not exist.</returns>
    private static async Task<string?> KeepAsync(Session session, long lease)
    {
        // Output that nobody reads costs lines, and not the lease.
        var answers = System.Threading.Channels.Channel.CreateBounded<LeaseKeepAliveResponse>(new BoundedChannelOptions(AnswersMax) { FullMode = BoundedChannelFullMode.DropOldest });
        KeptLease kept;
        try
        {
            kept = await session.Client.Leases.KeepAliveAsync(lease, session.Bounded.Timeout, answer => answers.Writer.TryWrite(answer), session.Cancellation);
        }
        catch (CallException failure)
        {
            return failure.Message == EtcdErrors.LeaseNotFound.Message ? null : session.Explain(failure);
        }

        using CancellationTokenRegistration loss = kept.Lost.Register(() => answers.Writer.TryComplete());
        await foreach (LeaseKeepAliveResponse answer in answers.Reader.ReadAllAsync(session.Cancellation))
        {
            if (answer.TTL <= 0)
                return null;
            session.Display.Show(LeaseReports.KeepAlive(answer));
        }

        return kept.LossReason;
    }
}
