namespace Tenet.Server.Peers;

/// <summary>Another member did not answer, or not in a way that could be used.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class PeerRequestException(string message, Exception? inner = null) : IOException(message, inner)
{
    /// <summary>True if there was no connection, so the other member cannot have received the request.</summary>
    public bool IsUnsent { get; init; }
}
