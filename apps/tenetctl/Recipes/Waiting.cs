using Tenet.Client;
using Tenet.Client.Calls;
using Tenet.CommandLine;
using Tenet.Ctl.Connection;

namespace Tenet.Ctl.Recipes;

/// <summary>Common parts of locks and elections: waiting until it is held, and holding it.</summary>
internal static class Waiting
{
    public const string Canceled = "context canceled";

    /// <summary>Waits, and converts failures to errors of the command.</summary>
    /// <exception cref="CommandException">The wait failed or was interrupted.</exception>
    public static async Task<T> ForAsync<T>(Session session, Func<Task<T>> wait)
    {
        try
        {
            return await wait();
        }
        catch (CallException exception)
        {
            throw session.ToCommandException(exception);
        }
        catch (OwnershipLostException exception)
        {
            throw new CommandException(ExitCode.Error, exception.Message, exception);
        }
        catch (OperationCanceledException exception)
        {
            throw new CommandException(ExitCode.Error, Canceled, exception);
        }
    }

    /// <summary>Holds it until the user interrupts the command.</summary>
    /// <exception cref="CommandException">It was lost.</exception>
    public static async Task HoldAsync(string lostText, CancellationToken lost, CancellationToken interrupted)
    {
        using CancellationTokenSource either = CancellationTokenSource.CreateLinkedTokenSource(lost, interrupted);
        await Task.Delay(Timeout.Infinite, either.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!interrupted.IsCancellationRequested)
            throw new CommandException(ExitCode.Error, lostText);
    }
}
