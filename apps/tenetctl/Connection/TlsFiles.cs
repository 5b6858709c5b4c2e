using System.Net.Security;
using System.Security.Cryptography;
using Tenet.Client.Calls;
using Tenet.CommandLine;
using Tenet.Foundation.Certificates;

namespace Tenet.Ctl.Connection;

/// <summary>The TLS settings from the flags.</summary>
/// <param name="Cert">The path of the client certificate.</param>
/// <param name="Key">The path of its key.</param>
/// <param name="CaCert">The path of the trusted CA certificates.</param>
/// <param name="SkipVerify">True to accept any server certificate.</param>
/// <param name="InsecureTransport">True to use no TLS for endpoints without a scheme, unless another setting requires it.</param>
/// <param name="ServerName">The name that all server certificates must be valid for; empty for that of the endpoint.</param>
internal sealed record TlsFiles(string Cert, string Key, string CaCert, bool SkipVerify, bool InsecureTransport, string ServerName = "")
{
    public static TlsFiles Of(GlobalFlags flags) => new(
        NotEmpty(flags.Cert), NotEmpty(flags.Key), NotEmpty(flags.CaCert), flags.InsecureSkipTlsVerify.Value, flags.InsecureTransport.Value,
        flags.InsecureDiscovery.Value ? "" : flags.DiscoverySrv.Value)
    {
        IsFromFile = flags.IsFilled(flags.Cert) || flags.IsFilled(flags.CaCert),
    };

    /// <summary>True if the user has not typed the paths. Errors then name them, which etcdctl's do not.</summary>
    public bool IsFromFile { get; init; }

    /// <summary>True while this process may still drop the system's CAs: it is tenetctl's own, and will reach only one cluster.</summary>
    public static bool MaySkipSystemCas { get; set; }

    /// <summary>Creates the TLS options from the files as they are now; null as for <see cref="Open"/>.</summary>
    /// <exception cref="CommandException">A file is missing or malformed.</exception>
    public SslClientAuthenticationOptions? Load() => Open()?.Options;

    /// <summary>Reads the files; null if the flags do not ask for TLS, so that only endpoints with https use it.</summary>
    /// <exception cref="CommandException">A file is missing or malformed.</exception>
    public ClientTls? Open()
    {
        if (Cert.Length == 0 && Key.Length == 0 && CaCert.Length == 0 && ServerName.Length == 0 && InsecureTransport && !SkipVerify)
            return null;
        if ((Cert.Length == 0) != (Key.Length == 0))
            throw new CommandException(ExitCode.BadArguments, $"KeyFile and CertFile must both be present[key: {Key}, cert: {Cert}]");
        foreach (string path in (ReadOnlySpan<string>)[Cert, Key, CaCert])
        {
            if (path.Length > 0 && !File.Exists(path))
                throw new CommandException(ExitCode.BadArguments, $"open {path}: no such file or directory");
        }

        if (OpenSsl.Problem("TLS") is { } missing)
            throw new CommandException(ExitCode.BadArguments, missing);
        if (MaySkipSystemCas && (CaCert.Length > 0 || SkipVerify))
            RuntimeStores.SkipSystemCas();
        MaySkipSystemCas = false;
        try
        {
            return new ClientTls(Cert, Key, CaCert, ServerName) { SkipsVerification = SkipVerify, IsOperator = true };
        }
        catch (TrustException failure)
        {
            string problem = failure.InnerException is CryptographicException ? "x509: malformed certificate" : failure.Message;
            string files = failure.Part == TrustPart.Cas ? CaCert : $"{Cert} and {Key}";
            throw new CommandException(ExitCode.BadArguments, IsFromFile && !problem.Contains(files, StringComparison.Ordinal) ? $"{files}: {problem}" : problem, failure);
        }
    }

    private static string NotEmpty(Flag<string> flag) =>
        flag.IsGiven && flag.Value.Length == 0 ? throw new CommandException(ExitCode.BadArguments, $"empty string is passed to --{flag.Name} option") : flag.Value;
}
