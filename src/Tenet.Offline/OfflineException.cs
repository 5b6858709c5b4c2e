namespace Tenet.Offline;

/// <summary>A command failed. The message is meant for the user, with etcdutl's text where it has one.</summary>
internal sealed class OfflineException(string message, Exception? cause = null) : Exception(message, cause)
{
    /// <summary>The cause and its remedy, for commands that need not have etcdutl's text; null if the message is all.</summary>
    public string? Explanation { get; init; }
}
