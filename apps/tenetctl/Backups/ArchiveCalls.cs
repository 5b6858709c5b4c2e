using Tenet.Client.Backups;
using Tenet.Client.Surveys;
using Tenet.CommandLine;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Usage;

namespace Tenet.Ctl.Backups;

/// <summary>How the commands on the archive ask the members.</summary>
internal static class ArchiveCalls
{
    public static Wording ForTerminal { get; } = new(PrintedText.Name, PrintedText.Sentence, UsageErrors.Text);

    /// <summary>Each address has its own login, so that one that is down holds up no other.</summary>
    /// <param name="session">Has the endpoints, the user and the files for TLS.</param>
    /// <param name="calls">Gets the warnings about failed calls.</param>
    public static SurveyLink Link(Session session, Invocation calls) =>
        new(session.Calls, session.Bounded.Timeout.GetValueOrDefault(), session.Cancellation) { Open = url => session.At(url, calls).Calls };
}
