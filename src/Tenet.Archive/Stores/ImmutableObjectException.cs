namespace Tenet.Archive;

/// <summary>The store has said that a retention policy or a legal hold protects the object. That is its owner's wish, and no fault of the store.</summary>
internal sealed class ImmutableObjectException(string message, Exception? cause = null) : IOException(message, cause);
