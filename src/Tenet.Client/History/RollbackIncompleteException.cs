namespace Tenet.Client;

/// <summary>
/// A rollback has skipped keys, or has stopped part of the way. <see cref="Exception.InnerException"/> is what stopped it. Make a new plan for the
/// rest, with revisions in place of times.
/// </summary>
public sealed class RollbackIncompleteException : Exception
{
    internal RollbackIncompleteException(string message, RollbackResult result, Exception? inner)
        : base(message, inner) => Result = result;

    /// <summary>What was written, and how to undo that.</summary>
    public RollbackResult Result { get; }
}
