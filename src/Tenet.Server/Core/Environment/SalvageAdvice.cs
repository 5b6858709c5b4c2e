using System.Globalization;
using Tenet.Wal;

namespace Tenet.Server;

/// <summary>The commands that lead from a damaged member without peers to one that serves. Tests run what stands between the backticks.</summary>
internal static class SalvageAdvice
{
    public static string For(MemberOptions options, MemberEnvironment environment)
    {
        // Each salvage has its own files, and makes a cluster with its own ID.
        string time = environment.Clock.GetUtcNow().ToString("yyyyMMdd'T'HHmmss.fff'Z'", CultureInfo.InvariantCulture);
        string data = Path.GetFullPath(options.DataDirectory);
        string aside = Path.Combine(data, DataFiles.SalvagedPrefix + time);
        string member = Path.GetFullPath(options.MemberDirectory);
        string log = Path.TrimEndingDirectorySeparator(Path.GetFullPath(options.EffectiveWalDirectory));
        string? otherLog = options.WalDirectory is null ? null : log;
        MemberFiles files = new(environment.Files, options);
        string move = files.IsPinned
            ? $"`mkdir {Word(aside)}` and `find {Word(member)} -mindepth 1 -maxdepth 1 ! -name wal -exec mv {{}} {Word(aside)} ';'`"
            : $"`mv {Word(member)} {Word(aside)}`";

        // The directory of such a log may be a mount point, and may hold other programs' files.
        string logAside = Word(Path.Combine(log, LogDirectory.SalvagedPrefix + time));
        if (files.SeparateLog is not null)
            move += $", `mkdir {logAside}` and `mv {Word(log)}/0*-*.wal {logAside}`";
        string archive = environment.Archive is null ? "" : " set the member's backup-url to a new, empty location,";
        string restore = environment.Plan?.AdviceToRestore(Word(aside + ".db"))
            ?? $"run `{Restore(options, aside + ".db", data, time)}{LogFlag(otherLog)}` as the member's user, and start the member";
        return $"Without a backup, stop the member and run `{Command(data, aside + ".db", otherLog)}`, which saves what is readable and names the lost keys. "
            + $"To serve that, run {move},{archive} then {restore}";
    }

    public static string Command(string source, string snapshot, string? log) => $"tenetutl snapshot salvage {Word(source)} {Word(snapshot)}{LogFlag(log)}";

    /// <summary>Quotes a word for a shell.</summary>
    public static string Word(string text) => text.Length > 0 && text.All(static each => char.IsAsciiLetterOrDigit(each) || "/._-=:,".Contains(each))
        ? text
        : $"'{text.Replace("'", @"'\''", StringComparison.Ordinal)}'";

    private static string LogFlag(string? log) => log is null ? "" : $" --wal-dir {Word(log)}";

    private static string Restore(MemberOptions options, string snapshot, string data, string time)
    {
        string cluster = string.Join(',', options.AdvertisePeerUrls.Select(url => $"{options.Name}={url}"));
        return $"tenetutl snapshot restore {Word(snapshot)} --data-dir {Word(data)} --name {Word(options.Name)} --initial-cluster {Word(cluster)} "
            + $"--initial-advertise-peer-urls {Word(string.Join(',', options.AdvertisePeerUrls))} --initial-cluster-token salvaged-{time}";
    }
}
