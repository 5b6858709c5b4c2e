namespace Tenet.Archive;

/// <summary>The archive does not have what was asked for.</summary>
internal sealed class ArchiveException(string message) : IOException(message);
