using Tenet.Foundation.Certificates;

namespace Tenet.Hosting.Settings;

/// <summary>Refuses the flags that need OpenSSL on a machine without it.</summary>
internal static class OpenSslFlags
{
    private static readonly string[] Switches = ["auto-tls", "peer-auto-tls"];

    private static readonly string[] Texts =
    [
        "cert-file", "client-cert-file", "trusted-ca-file", "client-crl-file", "peer-cert-file", "peer-client-cert-file", "peer-trusted-ca-file", "peer-crl-file",
        "discovery-cert", "discovery-cacert", "cipher-suites",
    ];

    /// <exception cref="FlagsRefusedException">A flag needs OpenSSL, and it is missing.</exception>
    public static void Check(FlagValues flags)
    {
        if (Needing(flags) is { } flag && OpenSsl.Problem($"--{flag}") is { } problem)
            throw new FlagsRefusedException(problem);
    }

    private static string? Needing(FlagValues flags)
    {
        if (flags.Text("auth-token").StartsWith("jwt", StringComparison.Ordinal))
            return "auth-token=jwt";
        return Array.Find(Switches, flags.Switch) ?? Array.Find(Texts, name => flags.Text(name).Length > 0);
    }
}
