using Tenet.Protocol.Findings;
using Description = Tenet.Client.Connections.ConnectionFile;

namespace Tenet.Client;

/// <content>The options that a connection file fills in.</content>
public sealed partial class TenetClientOptions
{
    /// <summary>
    /// A file with the endpoints, CA, certificate and key, or its directory; null for none. <c>tenetctl user issue</c> writes one, as
    /// <c>connection.json</c>. It is read when the client is created, and the files that it names for each connection.
    /// </summary>
    /// <remarks>The other options win over the file. <see cref="Endpoints"/> may only choose among the file's, because its certificate goes nowhere else.</remarks>
    public string? ConnectionFile { get; set; }

    /// <summary>Gets the options with what the file says. These stay unchanged, so that the next client reads the file again.</summary>
    /// <exception cref="ArgumentException">The file cannot be used.</exception>
    internal TenetClientOptions WithFile()
    {
        if (string.IsNullOrEmpty(ConnectionFile))
            return this;
        Description file = ReadFile(ConnectionFile);
        if ((string.IsNullOrEmpty(DiscoverySrv) ? Endpoints.FirstOrDefault(endpoint => !file.Has(endpoint)) : $"the domain {DiscoverySrv}") is { } other)
        {
            throw new ArgumentException(
                $"{KeyOf(nameof(ConnectionFile))}{Phrases.WithoutUrlSecrets(other)} is not an endpoint of {ConnectionFile}, whose certificate goes nowhere else. "
                + "Add the endpoint to the file, or leave one of the two out");
        }

        TenetClientOptions filled = (TenetClientOptions)MemberwiseClone();
        filled.ConnectionFile = null;
        filled.Endpoints = Endpoints.Count > 0 ? Endpoints : [.. file.Endpoints];
        if (Tls is null && string.IsNullOrEmpty(TrustedCaFile))
            filled.TrustedCaFile = file.CaCert;
        if (Tls is null && string.IsNullOrEmpty(CertFile) && string.IsNullOrEmpty(KeyFile))
            (filled.CertFile, filled.KeyFile) = (file.Cert, file.Key);
        return filled;
    }

    /// <summary>The reasons why the options are invalid; none if they are valid.</summary>
    internal IEnumerable<string> Problems()
    {
        try
        {
            return WithFile().OwnProblems();
        }
        catch (ArgumentException unusable)
        {
            return [.. ConfigurationProblems, unusable.Message];
        }
    }

    private Description ReadFile(string path)
    {
        try
        {
            return Description.Read(path);
        }
        catch (IOException unusable)
        {
            throw new ArgumentException(KeyOf(nameof(ConnectionFile)) + unusable.Message, unusable);
        }
    }
}
