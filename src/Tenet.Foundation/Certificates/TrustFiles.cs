namespace Tenet.Foundation.Certificates;

/// <summary>The paths of the files of a <see cref="Trust"/>. An empty path stands for no file.</summary>
/// <param name="Cert">The own certificate, followed by its intermediate CAs.</param>
/// <param name="Key">Its key.</param>
/// <param name="Ca">The trusted CAs; empty for those of the system.</param>
internal sealed record TrustFiles(string Cert, string Key, string Ca)
{
    /// <summary>The certificate for outgoing connections, if that is not <see cref="Cert"/>.</summary>
    public string OutgoingCert { get; init; } = "";

    public string OutgoingKey { get; init; } = "";

    /// <summary>The revocation lists.</summary>
    public string Crl { get; init; } = "";

    /// <summary>True if the pair is a server's, whose handshakes name the CAs.</summary>
    public bool Serves { get; init; }

    /// <summary>Each file once, with the first part that needs it. A certificate and its key may share a file.</summary>
    public IEnumerable<(string Path, TrustPart Part)> All => new (string Path, TrustPart Part)[]
    {
        (Cert, TrustPart.Pair), (Key, TrustPart.Pair), (OutgoingCert, TrustPart.OutgoingPair), (OutgoingKey, TrustPart.OutgoingPair), (Ca, TrustPart.Cas), (Crl, TrustPart.Crls),
    }.Where(static file => file.Path.Length > 0).DistinctBy(static file => file.Path);
}

/// <summary>What the files of a <see cref="Trust"/> contain.</summary>
internal enum TrustPart
{
    Pair,
    OutgoingPair,
    Cas,
    Crls,
}

/// <summary>A file of a <see cref="Trust"/> cannot be read or used. The message is Go's where Go has one.</summary>
internal sealed class TrustException(TrustPart part, string message, Exception? inner = null) : IOException(message, inner)
{
    public TrustPart Part => part;

    public bool IsMissingFile => InnerException is FileNotFoundException or DirectoryNotFoundException;
}
