namespace Tenet.Interop.Tests.Tls;

/// <summary>What one side trusts, what the other side sends, and what must come of it.</summary>
/// <param name="Title">What is special about it.</param>
/// <param name="Trusted">The CA file.</param>
/// <param name="Sent">The certificate file, leaf first.</param>
/// <param name="Refusal">A part of Tenet's reason for refusing; null if the certificates are accepted.</param>
internal sealed record Arrangement(string Title, Issued[] Trusted, Issued[] Sent, string? Refusal = null)
{
    /// <summary>True if the refusal concerns only a server with these certificates.</summary>
    public bool ServesClients { get; init; }

    /// <summary>True if the refusal concerns only a client with these certificates.</summary>
    public bool ServesServers { get; init; }

    /// <summary>True if Tenet cannot show these certificates as its own, because .NET leaves out one that is needed.</summary>
    public bool IsCutWhenSent { get; init; }

    /// <summary>The name by which a server is called.</summary>
    public string Host { get; init; } = "127.0.0.1";

    public bool IsAcceptedOfClient => Refusal is null || ServesClients;

    public bool IsAcceptedOfServer => Refusal is null || ServesServers;

    public string TrustedPem => string.Concat(Trusted.Select(static one => one.Pem));

    /// <summary>The certificates, and the key of the first.</summary>
    public string SentPem => string.Concat(Sent.Select(static one => one.Pem)) + Sent[0].KeyPem;
}
