using Google.Protobuf;
using Tenet.CommandLine;
using Tenet.Ctl.Changes;
using Tenet.Foundation.Text;
using Tenet.Offline.Space;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Ctl.Space;

/// <summary>Says how to get space in a database that is nearly full. It proposes to delete keys only if they take much of the quota themselves.</summary>
/// <param name="globals">The flags that the commands repeat.</param>
/// <param name="space">The count of all keys.</param>
/// <param name="knowsHistory">False if the count has only current versions.</param>
/// <param name="members">The size of the cluster.</param>
/// <param name="sample">A value with the prefix <see cref="SpaceResponse.Bulk"/>; null if none could be read.</param>
internal sealed class SpaceAdvisor(GlobalFlags globals, SpaceResponse space, bool knowsHistory, int members, ByteString? sample)
{
    private const double NearlyFull = 0.8;
    private const int NamedPrefixesMax = 5;

    /// <summary>What a page needs for a record besides its bytes.</summary>
    private const int RecordOverheadBytes = 33;

    public static SpaceAdvice WithoutPrefix { get; } = new(["Run usage without a prefix to see what would free how much."], []);

    /// <summary><c>alarm disarm</c> would clear that alarm too.</summary>
    public static SpaceAdvice WhileCorrupt { get; } = new(["A CORRUPT alarm is raised. Repair that member first, and then run usage again."], []);

    /// <summary>etcd 3.5 does not tell its quota. Its file has reached it, if there is an alarm.</summary>
    private long Quota => space.QuotaBytes > 0 ? space.QuotaBytes : space.DatabaseBytes;

    private long FreePageBytes => space.DatabaseBytes - space.DatabaseBytesInUse;

    /// <summary>The size of the current keys in full pages. After a defragmentation the file has at most twice as much.</summary>
    private long KeyBytes => space.Total.LiveBytes + space.Total.Keys * RecordOverheadBytes;

    /// <summary>The prefix to delete. No argument of a command can have a zero byte.</summary>
    private SpaceRow? Bulk => space.Bulk is { } bulk && !bulk.Name.Span.Contains((byte)0) ? bulk : null;

    /// <summary>Why the largest prefix gets no command that deletes it.</summary>
    private string? Risk { get; } = space.Bulk is { } bulk ? DeletionRisk.Of(bulk, space.Total, sample) : null;

    private bool KeysMayFillIt => 2 * KeyBytes >= NearlyFull * Quota;

    /// <summary>True if there is little history, few pages are free, and the others are well filled.</summary>
    private bool OnlyKeysFillIt =>
        knowsHistory && space.Total.HistoryBytes + FreePageBytes < Quota / 20 && KeyBytes >= 0.75 * space.DatabaseBytesInUse && IsNearlyFull(space);

    public static bool IsNeeded(SpaceResponse space) => space.HasNoSpaceAlarm || IsNearlyFull(space);

    public SpaceAdvice Advise()
    {
        List<SpaceRemedy> remedies = [];
        bool awaitsUpkeep = space.HasUpkeep && space.Total.HistoryBytes >= Quota / 20;
        if (!space.HasUpkeep && !OnlyKeysFillIt && Cleaning() is { Commands.Count: > 0 } cleaning)
            remedies.Add(cleaning);
        if (KeysMayFillIt && Risk is not null)
            remedies.AddRange(Growing(isSecond: awaitsUpkeep || remedies.Count > 0), Choosing());
        else if (KeysMayFillIt)
            remedies.Add(Deleting(isSecond: awaitsUpkeep || remedies.Count > 0));
        if (space is { HasUpkeep: true, HasNoSpaceAlarm: true } && members > 1 && space.DatabaseBytesInUse < Quota / 10 * 9)
            remedies.Add(new("etcd and members without upkeep do not clear their alarms. If one stays although there is space, run:", [Slow("defrag --cluster"), Command("alarm disarm")]));
        return new([.. Findings()], remedies);
    }

    private static bool IsNearlyFull(SpaceResponse space) =>
        space.QuotaBytes > 0 && (space.IsQuotaForBytesInUse ? space.DatabaseBytesInUse : space.DatabaseBytes) >= NearlyFull * space.QuotaBytes;

    private IEnumerable<string> Findings()
    {
        yield return space.HasNoSpaceAlarm ? "What would free how much:" : "The database is nearly full. What would free how much:";
        yield return knowsHistory
            ? Finding(space.Total.HistoryBytes, "a compaction: the history of all keys")
            : $"{"?",8}  a compaction: the history of all keys, at most {ByteCounts.Format(Math.Max(0, space.DatabaseBytesInUse - KeyBytes))}";
        if (!space.IsQuotaForBytesInUse)
            yield return Finding(FreePageBytes, "a defragmentation: the free pages. Only it makes the file smaller, also after the other steps");
        if (KeysMayFillIt && Risk is null && space.Bulk is { } bulk)
            yield return Finding(bulk.LiveBytes, $"deleting the {SpaceText.Keys(bulk.Keys)} with the prefix {SpaceText.Name(bulk.Name)}");
        foreach (SpaceRow row in KeysMayFillIt && Risk is not null ? LargePrefixes() : [])
            yield return Finding(row.LiveBytes, $"held by the {SpaceText.Keys(row.Keys)} with the prefix {SpaceText.Name(row.Name)}");
        yield return "A larger --quota-backend-bytes on all members gives space too.";
        if (space.HasUpkeep)
            yield return "A member with upkeep compacts, and clears its own alarm. If much history stays, check that all members have --upkeep=auto.";

        static string Finding(long bytes, string step) => $"{ByteCounts.Format(bytes),8}  {step}";
    }

    /// <summary>The largest parts of the largest prefix, or that prefix itself if the count does not divide it.</summary>
    private SpaceRow[] LargePrefixes()
    {
        SpaceRow[] parts = [.. space.Prefixes.Where(row => !row.IsKey && row.Keys > 0 && row.Name.Span.StartsWith(space.Bulk.Name.Span))];
        return parts.Length > 0 ? [.. parts.OrderByDescending(static row => row.LiveBytes).Take(NamedPrefixesMax)] : [space.Bulk];
    }

    private SpaceRemedy Growing(bool isSecond)
    {
        string reason = isSecond ? "If that is not enough, the keys need more space." : "The keys themselves fill the database.";
        string step = $"{reason} Restart the members one by one with a larger quota, such as --quota-backend-bytes={2 * Math.Max(Quota, space.DatabaseBytes)}";
        return space.HasNoSpaceAlarm && !space.HasUpkeep ? new($"{step}, and then run:", [Command("alarm disarm")]) : new($"{step}.", []);
    }

    private SpaceRemedy Choosing() => space.HasUpkeep
        ? new($"{Risk} If you delete keys, upkeep frees their space.", [])
        : new($"{Risk} If you delete keys, these commands free their space. Older revisions cannot be read afterwards:", AfterDeletion());

    /// <summary>Each deletion raises the revision, so its number is not known in advance.</summary>
    private string[] AfterDeletion() => space.HasUpkeep ? [] : [Slow("compaction --physical now"), .. LastSteps()];

    private SpaceRemedy Cleaning()
    {
        long revision = space.Header.Revision;
        bool hasHistory = !knowsHistory || (space.Total.HistoryBytes > Quota / 100 && revision > space.CompactRevision);
        return hasHistory
            ? new("These commands keep all keys. Older revisions cannot be read afterwards:", [Slow($"compaction --physical {revision}"), .. LastSteps()])
            : new("These commands keep all keys and their history:", [.. LastSteps()]);
    }

    private SpaceRemedy Deleting(bool isSecond)
    {
        string reason = isSecond ? "If that is not enough, keys must go." : "The keys themselves fill the database.";
        string[] steps = AfterDeletion();
        if (Bulk is not { } bulk)
            return new($"{reason} Delete those that are not needed{(steps is [] ? "." : ", and then run these commands:")}", steps);
        string deletion = Slow($"del --prefix {(bulk.Name[0] == '-' ? "-- " : "")}{UndoCommand.Quoted(bulk.Name.Span)}");
        return new($"{reason} These commands DELETE {SpaceText.Keys(bulk.Keys)} for good. Run them only if nobody needs those:", [deletion, .. steps]);
    }

    private IEnumerable<string> LastSteps()
    {
        if (!space.IsQuotaForBytesInUse)
            yield return Slow(members > 1 ? "defrag --cluster" : "defrag");
        if (space.HasNoSpaceAlarm)
            yield return Command("alarm disarm");
    }

    /// <summary>A flag beside its variable is an error.</summary>
    private string Slow(string arguments) =>
        Environment.GetEnvironmentVariable(EnvironmentFlags.Variable("ETCDCTL", globals.CommandTimeout.Name)) is null ? Command($"--command-timeout=10m {arguments}") : Command(arguments);

    private string Command(string arguments) => string.Join(' ', [CommandTree.Name, .. UndoCommand.ConnectionFlags(globals), arguments]);
}
