using Tenet.App.Logging;
using Tenet.Archive;
using Tenet.Foundation.Files;
using Tenet.Hosting;
using Tenet.Hosting.Settings;

namespace Tenet.App.CommandLine;

/// <summary>Converts flags to the settings of the process and its member, with etcd's checks in etcd's order (docs/spec/api.md, 6.5 and 6.6).</summary>
internal static class Configuration
{
    private static readonly StartCheck[] Checks =
    [
        .. LogFlags.Checks.Select(static check => new StartCheck(check)),
        .. StartChecks.OfMember,
        new(static flags => Tracing(flags)),
    ];

    /// <summary>Gets all errors, including those found while the values were read; null if there are none.</summary>
    public static FlagsRefusedException? Refusal(FlagValues flags) => FlagsRefusedException.Of(Refusals(flags));

    /// <summary>Gets the same errors one by one.</summary>
    public static List<FlagsRefusedException> Refusals(FlagValues flags) => StartChecks.Refusals(flags, Checks);

    /// <summary>Gets the settings of the log.</summary>
    /// <exception cref="FlagsRefusedException">A flag of the log is invalid. The exception contains the errors of all flags.</exception>
    public static LogSettings Log(FlagValues flags)
    {
        try
        {
            return LogFlags.Settings(flags);
        }
        catch (FlagsRefusedException refused)
        {
            throw Refusal(flags) ?? refused;
        }
    }

    /// <summary>Gets the settings of distributed tracing; null if it is disabled.</summary>
    /// <exception cref="FlagsRefusedException">The address or the sampling rate is invalid.</exception>
    public static TracingSettings? Tracing(FlagValues flags)
    {
        if (!flags.Switch("enable-distributed-tracing"))
            return null;
        long rate = flags.Integer("distributed-tracing-sampling-rate");
        if (rate is < 0 or > 1_000_000)
            throw new FlagsRefusedException($"distributed tracing configurition is not valid: (tracing sampling rate must be {(rate < 0 ? "positive" : "less than 1000000")})");
        string address = flags.Text("distributed-tracing-address");
        return Uri.TryCreate("http://" + address, UriKind.Absolute, out Uri? url) && url.Authority.Length > 0
            ? new TracingSettings(url, flags.Text("distributed-tracing-service-name"), flags.Text("distributed-tracing-instance-id"), (int)rate)
            : throw new FlagsRefusedException($"--distributed-tracing-address \"{address}\" must be \"host:port\"");
    }

    /// <summary>Gets the options of the member.</summary>
    /// <exception cref="FlagsRefusedException">
    /// Flags contradict each other or are not supported. The exception contains all errors.
    /// </exception>
    /// <param name="flags">The flags.</param>
    /// <param name="findHost">Finds the address at which others reach this machine; null asks the system.</param>
    public static TenetOptions Options(FlagValues flags, Func<string?>? findHost = null)
    {
        if (Refusal(flags) is { } refused)
            throw refused;
        AdvertisedHost.Complete(flags, findHost ?? AdvertisedHost.Find);
        TenetOptions options = FlagOptions.Read(flags);
        return FlagOptions.Archive(flags) is null ? options : options with { Archive = ArchiveUrl.Open(flags.Text("backup-url"), OsFileSystem.Instance) };
    }
}
