using Tenet.Hosting.Settings;
using Tenet.Transport.Tls;

namespace Tenet.Hosting.Services;

/// <summary>Runs the program's checks and those that only a host has, and words their errors with the names of settings.</summary>
internal static class ServerChecks
{
    private static readonly StartCheck[] Checks =
    [
        .. StartChecks.OfMember,
        new(static flags => MemoryLimit.Parse(flags.Text("memory-limit"))),
        new(ServerArchive.Check),
    ];

    public static string[] Problems(TenetServerOptions options, FlagValues flags)
    {
        Dictionary<string, string> written = options.Settings.Written;
        IEnumerable<string> ofProgram = StartChecks.Refusals(flags, Checks).Select(refusal => Word(refusal, written));
        IEnumerable<string> ofHost = OfHost(options, flags).Select(problem => SectionKeys.Reword(problem, written));
        return [.. ofProgram.Concat(ofHost).Distinct()];
    }

    private static string Word(FlagsRefusedException refusal, Dictionary<string, string> written)
    {
        string text = refusal.InHost ?? refusal.Message;
        string reworded = SectionKeys.Reword(text, written);
        if (reworded != text || refusal.About is null)
            return reworded;
        return written.TryGetValue(refusal.About, out string? key) ? $"{key}: {text}" : text;
    }

    private static IEnumerable<string> OfHost(TenetServerOptions options, FlagValues flags)
    {
        if (string.IsNullOrWhiteSpace(options.InitialClusterToken))
            yield return "--initial-cluster-token must not be empty";
        if (options.QuotaBackendBytes < 0)
            yield return "--quota-backend-bytes must not be negative";
        foreach (string limit in Array.FindAll(["max-request-bytes", "max-concurrent-streams"], (string flag) => flags.Unsigned(flag) == 0))
            yield return $"--{limit} must be above 0, or the member can answer no call";
        if (options is { JoinExisting: false, InitialCluster.Count: > 0, Name: not null } && !options.InitialCluster.ContainsKey(options.Name))
            yield return $"--initial-cluster does not name the member itself, {options.Name}";
        if (options.InMemory && Array.Find(["auto-tls", "peer-auto-tls"], (string flag) => flags.Switch(flag)) is { } generating)
            yield return $"--{generating} keeps its certificate in the data directory, and InMemory has none; give certificate files";
        if (TlsProblem(options.ClientTls, nameof(options.ClientTls), options.Settings.Written) is { } ofClients)
            yield return ofClients;
        if (TlsProblem(options.PeerTls, nameof(options.PeerTls), options.Settings.Written) is { } ofPeers)
            yield return ofPeers;
    }

    /// <summary>In a host each side has its own versions and cipher suites.</summary>
    private static string? TlsProblem(TlsSettings? tls, string side, Dictionary<string, string> written)
    {
        if (tls is null || TlsProtocols.Problem(tls.MinVersion, tls.MaxVersion, tls.CipherSuites) is not { } problem)
            return null;
        string[] causes = ["tls-min-version", "tls-max-version", "cipher-suites", $"{side}:MinVersion", $"{side}:MaxVersion", $"{side}:CipherSuites"];
        IEnumerable<string> keys = causes.Where(written.ContainsKey).Select(cause => written[cause]);
        return $"{string.Join(", ", keys.DefaultIfEmpty(side))}: {problem}";
    }
}
