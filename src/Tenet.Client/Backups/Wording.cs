using Tenet.Client.Calls;

namespace Tenet.Client.Backups;

/// <summary>How what members have said goes into a sentence. A terminal needs escapes, and its own advice for a failure.</summary>
/// <param name="Name">For a name or an address.</param>
/// <param name="Sentence">For a message.</param>
/// <param name="Failure">For a failed call.</param>
internal sealed record Wording(Func<string, string> Name, Func<string, string> Sentence, Func<CallException, string> Failure)
{
    public static Wording Plain { get; } = new(static name => name, static sentence => sentence, static failure => failure.Message);
}
