using System.Globalization;
using Tenet.Hosting.Settings;
using Tenet.Server;

namespace Tenet.Hosting.Services;

/// <summary>Turns the options of a host into flags, so that the program's checks and conversion apply to them.</summary>
internal static class ServerFlags
{
    public static FlagValues Of(TenetServerOptions options)
    {
        FlagValues flags = new();
        foreach ((Flag? flag, string text) in options.Settings.Problems)
            flags.Refuse(flag, new FlagsRefusedException(text));
        foreach (SectionValue value in options.Settings.Values.Values)
            Set(flags, value.Flag.Name, value.Text);
        Set(flags, "name", Escaped(options.Name));
        Set(flags, "initial-cluster-state", options.JoinExisting ? "existing" : "new");
        Set(flags, "initial-cluster-token", options.InitialClusterToken);
        Set(flags, "heartbeat-interval", Milliseconds(options.HeartbeatInterval));
        Set(flags, "election-timeout", Milliseconds(options.ElectionTimeout));
        SetUrls(flags, "listen-client-urls", options.ListenClientUrls);
        SetUrls(flags, "listen-metrics-urls", options.ListenMetricsUrls);
        SetUrls(flags, "listen-peer-urls", options.ListenPeerUrls);
        SetUrls(flags, "advertise-client-urls", options.AdvertiseClientUrls);
        SetUrls(flags, "initial-advertise-peer-urls", options.AdvertisePeerUrls);
        IEnumerable<string> founders =
            from member in options.InitialCluster ?? []
            from url in member.Value.Split(',')
            select $"{Escaped(member.Key)}={url}";
        Set(flags, "initial-cluster", string.Join(',', founders));
        return flags;
    }

    /// <summary>In a host, a name may contain the separators of <c>--initial-cluster</c>.</summary>
    private static string Escaped(string name) => string.IsNullOrWhiteSpace(name) ? "" : Uri.EscapeDataString(name);

    private static string Milliseconds(TimeSpan time) => Math.Max(0, (long)time.TotalMilliseconds).ToString(CultureInfo.InvariantCulture);

    /// <summary>Each item must be one URL. In the joined text, an empty one would mean the default.</summary>
    private static void SetUrls(FlagValues flags, string name, string[]? texts)
    {
        List<EtcdUrl> urls = [];
        foreach (string text in texts ?? [])
        {
            try
            {
                urls.Add(EtcdUrl.Parse(text));
            }
            catch (FormatException malformed)
            {
                Refuse(flags, FlagTable.Find(name)!, malformed.Message);
            }
        }

        Set(flags, name, string.Join(',', urls));
    }

    private static void Set(FlagValues flags, string name, string text)
    {
        Flag flag = FlagTable.Find(name)!;
        if (flags.Set(flag, text) is { } problem)
            Refuse(flags, flag, flag.Kind == FlagKind.Unsigned ? $"{text} is not a whole number" : problem);
    }

    private static void Refuse(FlagValues flags, Flag flag, string problem) =>
        flags.Refuse(flag, new FlagsRefusedException(problem) { About = flag.AliasOf ?? flag.Name });
}
