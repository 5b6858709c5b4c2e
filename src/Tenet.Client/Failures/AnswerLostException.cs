using Tenet.Protocol.Errors;

namespace Tenet.Client;

/// <summary>
/// A write was applied, but its answer was lost, and the cluster cannot give it again, for example because the history was compacted. Do not repeat
/// the write.
/// </summary>
public sealed class AnswerLostException(StatusCode code, string message, long revision, Exception? inner = null) : OutcomeUnknownException(code, message, inner)
{
    /// <summary>The revision at which the write was applied: the one that its answer had.</summary>
    public long Revision { get; } = revision;
}
