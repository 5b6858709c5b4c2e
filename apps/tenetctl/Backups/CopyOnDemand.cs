using Tenet.Client.Backups;
using Tenet.Client.Calls;
using Tenet.CommandLine;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Output;
using Tenet.Ctl.Usage;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Ctl.Backups;

/// <summary>Has the writer copy the database into the archive.</summary>
internal static class CopyOnDemand
{
    /// <param name="session">Has the endpoints, the user and the files for TLS.</param>
    /// <param name="calls">Gets the warnings about failed calls.</param>
    /// <param name="options">The time limit of the copy.</param>
    /// <exception cref="CommandException">There is no writer, or it has not confirmed a copy.</exception>
    public static async Task<Report> RunAsync(Session session, Invocation calls, CallOptions options)
    {
        for (bool mayRepeat = true; ; mayRepeat = false)
        {
            ArchiveSurvey survey = await WriterSearch.RunAsync(ArchiveCalls.Link(session, calls), ArchiveCalls.ForTerminal);
            if (survey.Writers is not [ArchiveAnswer writer, ..])
                throw new CommandException(ExitCode.Error, ArchiveVerdict.Of(survey).Text);
            await using Session one = session.At(writer.Endpoint, calls);
            bool isSent = false;
            try
            {
                // Connects and logs in within a time limit. The copy has none, and would wait for ever for a writer that has stopped since the search.
                await one.TryCallAsync(ClientMethod.Of(Routes.BackupStatus), new BackupStatusRequest(), one.Bounded);
                isSent = true;
                return BackupReports.Copied(survey, await one.TryCallAsync(ClientMethod.Of(Routes.BackupCopy), new BackupCopyRequest(), options));
            }
            catch (CallException exception) when (mayRepeat && (!isSent || exception.Code == StatusCode.FailedPrecondition))
            {
                // Another member may have become the writer since the search.
            }
            catch (CallException exception)
            {
                string advice = isSent && exception.Code is StatusCode.DeadlineExceeded or StatusCode.Unavailable ? ". `tenetctl backup status` shows whether it was made all the same" : "";
                throw new CommandException(ExitCode.Error, $"{survey.NameOf(writer)} has not confirmed the copy ({UsageErrors.Text(exception)}){advice}", exception);
            }
        }
    }
}
