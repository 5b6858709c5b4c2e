namespace Tenet.Archive;

/// <summary>Names an object and its content, so that a later object tells whether this one has changed or is missing.</summary>
/// <param name="Name">The object.</param>
/// <param name="Digest">The SHA-256 at its end, in hexadecimal digits.</param>
internal sealed record ArchiveLink(string Name, string Digest);
