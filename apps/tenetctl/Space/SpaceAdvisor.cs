using Google.Protobuf;
using Tenet.Client.Space;
using Tenet.Ctl.Changes;
using Tenet.Ctl.Connection;
using Tenet.Foundation.Text;
using Tenet.Offline.Space;
using Tenet.Protocol.Space;
using Tenet.Protocol.Tenetpb;
using static Tenet.Protocol.Findings.Phrases;

namespace Tenet.Ctl.Space;

/// <summary>Turns the steps that a member has decided on, for its nearest limit, into commands.</summary>
/// <param name="commands">Writes them.</param>
/// <param name="space">The count of all keys.</param>
/// <param name="knowsHistory">False if the count has only current versions.</param>
/// <param name="members">The size of the cluster.</param>
/// <param name="sample">A value with the prefix of <see cref="BulkOf"/>; null if none could be read.</param>
internal sealed class SpaceAdvisor(AdvisedCommands commands, SpaceResponse space, bool knowsHistory, int members, ByteString? sample)
{
    private const int NamedPrefixesMax = 5;

    /// <summary>A member with such a file ignores all flags.</summary>
    private const string OrInFile = " (or that key in their configuration files)";

    private readonly SpaceLimit _limit = LimitOf(space, knowsHistory);
    private readonly SpaceRow? _bulk = BulkOf(space);

    public static SpaceAdvice WithoutPrefix { get; } = new(["Run usage without a prefix to see what would free how much."], []);

    /// <summary><c>alarm disarm</c> would clear that alarm too.</summary>
    public static SpaceAdvice WhileCorrupt { get; } = new(["A CORRUPT alarm is raised. Repair that member first, and then run usage again."], []);

    private bool IsQuota => _limit.Name == SpaceLimits.Quota;

    private bool IsAlarmOfAnother => space.Decision?.AlarmMembers.Any(id => id != space.Header.MemberId) == true;

    private string Subject => IsQuota ? "database" : _limit.Name;

    /// <summary>Why the largest prefix gets no command that deletes it.</summary>
    private string? Risk => _bulk is not null && Has(SpaceSteps.DeleteKeys) ? DeletionRisk.Of(_bulk, space.Total, sample) : null;

    private string[] Disarming => space is { HasNoSpaceAlarm: true, HasUpkeep: false } ? [commands.Of("alarm disarm")] : [];

    private string Defragmenting => commands.Slow(members > 1 ? "defrag --cluster" : "defrag");

    /// <summary>A removal leaves gaps in pages, which count for the quota in either mode.</summary>
    private string[] AfterRemoval => IsQuota && !space.HasUpkeep ? [Defragmenting, .. Disarming] : Disarming;

    /// <summary>Each deletion raises the revision, so its number is not known in advance.</summary>
    private string[] AfterDeletion => space.HasUpkeep ? [] : [commands.Slow("compaction --physical now"), .. AfterRemoval];

    public static bool IsNeeded(SpaceResponse space) => space.HasNoSpaceAlarm || LimitOf(space, knowsHistory: true).IsNear;

    /// <summary>The prefix whose deletion would free a quarter or more. Memory goes by the number of keys, and not by their values.</summary>
    public static SpaceRow? BulkOf(SpaceResponse space) => LimitOf(space, knowsHistory: true).Name == SpaceLimits.Memory
        ? space.Prefixes.OrderByDescending(static row => row.Keys).Prepend(space.Bulk).FirstOrDefault(row => row is { IsKey: false, IsCut: false } && 4 * row.Keys >= space.Total.Keys)
        : space.Bulk;

    public SpaceAdvice Advise()
    {
        List<SpaceRemedy> remedies = [];
        if (Cleaning() is { } cleaning)
            remedies.Add(cleaning);
        bool isSecond = remedies.Count > 0 || (space.HasUpkeep && _limit.HistoryBytes >= _limit.LimitBytes / 20);
        if (Has(SpaceSteps.Raise) && (space.Decision is not null || Risk is not null))
            remedies.Add(Raising(isSecond));
        if (Removing(isSecond ? "If that is not enough, data must go." : $"Live data fills the {Subject}.") is { } removal)
            remedies.Add(removal);
        bool hasSpace = !_limit.IsFull && _limit.Share() < 0.9;
        if (space is { HasUpkeep: true, HasNoSpaceAlarm: true } && members > 1 && (hasSpace || (remedies.Count > 0 && IsAlarmOfAnother)))
            remedies.Add(new("etcd and members without upkeep do not clear their alarms. If one stays although there is space, run:", [Defragmenting, commands.Of("alarm disarm")]));
        return new([.. Findings()], remedies);
    }

    private static SpaceLimit LimitOf(SpaceResponse space, bool knowsHistory) => space.Decision is { Limits: [var nearest, ..] limits }
        ? limits.FirstOrDefault(static limit => limit.IsNear) ?? limits.FirstOrDefault(static limit => limit.Name == SpaceLimits.Quota) ?? nearest
        : AssumedLimit.Of(space, knowsHistory);

    private static string Finding(long bytes, string step) => $"{ByteCounts.Format(bytes),8}  {step}";

    private bool Has(string step) => _limit.Steps.Contains(step);

    private IEnumerable<string> Findings()
    {
        string state = _limit.IsNear ? $"The {Subject} is {(_limit.IsFull || (IsQuota && space.HasNoSpaceAlarm) ? "full" : "nearly full")}. " : "";
        yield return $"{state}What would free how much:";
        yield return knowsHistory
            ? Finding(_limit.HistoryBytes, "a compaction: the history of all keys")
            : $"{"?",8}  a compaction: the history of all keys, at most {ByteCounts.Format(_limit.HistoryBytes)}";
        if (IsQuota && !space.IsQuotaForBytesInUse)
            yield return Finding(_limit.GapBytes, "a defragmentation: free pages and gaps. Only it makes the file smaller, also after the other steps");
        else if (_limit.GapBytes > 0)
            yield return Finding(_limit.GapBytes, "a defragmentation: the gaps in pages");
        foreach (SpaceRow row in _bulk is not null && Has(SpaceSteps.DeleteKeys) ? NamedPrefixes(_bulk) : [])
            yield return Finding(BytesOf(row), $"{(Risk is null ? "deleting" : "held by")} the {SpaceText.Keys(row.Keys)} with the prefix {SpaceText.Name(row.Name)}");
        if (_limit.Summary.Length > 0)
            yield return _limit.Summary.Replace("`", "", StringComparison.Ordinal);
        if (Has(SpaceSteps.Compact) && _limit.IsFull)
            yield return "If the last write deleted many keys, this compaction cannot free them yet. In that case, write any key after these steps, and run usage again.";
        if (space.Decision is null)
            yield return "A larger --quota-backend-bytes on all members gives space too.";
    }

    private long BytesOf(SpaceRow row) => _limit.Name == SpaceLimits.Memory ? (long)((double)_limit.KeyBytes() * row.Keys / space.Total.Keys) : row.LiveBytes;

    /// <summary>The prefix to delete. Where that is too risky, its largest parts, if the count divides it.</summary>
    private SpaceRow[] NamedPrefixes(SpaceRow bulk)
    {
        SpaceRow[] parts = [.. space.Prefixes.Where(row => !row.IsKey && row.Keys > 0 && row.Name.Span.StartsWith(bulk.Name.Span))];
        return Risk is not null && parts.Length > 0 ? [.. parts.OrderByDescending(BytesOf).Take(NamedPrefixesMax)] : [bulk];
    }

    private SpaceRemedy? Cleaning()
    {
        long revision = space.Header.Revision;
        string[] rest = Has(SpaceSteps.Defragment) ? [Defragmenting, .. Disarming] : Disarming;
        if (Has(SpaceSteps.Compact) && revision > space.CompactRevision)
            return new("These commands keep all keys. Older revisions cannot be read afterwards:", [commands.Slow($"compaction --physical {revision}"), .. rest]);
        bool helps = Has(SpaceSteps.Defragment) || (_limit is { Steps: [], IsFull: false } && rest.Length > 0);
        return helps ? new("These commands keep all keys and their history:", rest) : null;
    }

    private SpaceRemedy Raising(bool isSecond)
    {
        string step = _limit.Name switch
        {
            SpaceLimits.Quota => $"restart the members one by one with a larger quota, such as --quota-backend-bytes={_limit.AdvisedBytes}{OrInFile}",
            SpaceLimits.Memory => $"restart the members one by one with more memory, such as --memory-limit={_limit.AdvisedBytes >> 20}MiB{OrInFile}",
            _ => $"delete other files or enlarge the disk, by about {ByteCounts.Format(_limit.AdvisedBytes)}",
        };
        string text = $"{(isSecond ? "If that is not enough" : "To keep all data")}, {step}";
        return new(Disarming is [] ? $"{text}." : $"{text}, and then run:", Disarming);
    }

    private SpaceRemedy? Removing(string reason)
    {
        if (Has(SpaceSteps.RevokeLeases))
        {
            string leases = Counted(space.Decision.UnusedLeases, "lease");
            return new($"{reason} These commands REVOKE {leases} without keys, also those that a client still renews:", [commands.Of("lease revoke --unused"), .. AfterRemoval]);
        }

        if (Has(SpaceSteps.DeleteUsers))
            return Then($"{reason} Delete users with 'tenetctl user delete NAME' and roles with 'tenetctl role delete NAME'", AfterRemoval);
        return Has(SpaceSteps.DeleteKeys) ? Deleting(reason) : null;
    }

    private SpaceRemedy Deleting(string reason)
    {
        if (Risk is not null)
        {
            string freeing = space.HasUpkeep ? "upkeep frees their space." : "these commands free their space. Older revisions cannot be read afterwards:";
            return new($"{Risk} If you delete keys, {freeing}", AfterDeletion);
        }

        // No argument of a command can have a zero byte.
        if (_bulk is null || _bulk.Name.Span.Contains((byte)0))
            return Then($"{reason} Delete the keys that are not needed, with 'tenetctl del --in-parts --prefix PREFIX'", AfterDeletion);
        string deletion = commands.Of($"del --in-parts --prefix {(_bulk.Name[0] == '-' ? "-- " : "")}{UndoCommand.Quoted(_bulk.Name.Span)}");
        return new($"{reason} These commands DELETE {SpaceText.Keys(_bulk.Keys)} for good. Run them only if nobody needs those:", [deletion, .. AfterDeletion]);
    }

    private static SpaceRemedy Then(string text, string[] commands) => new(commands is [] ? $"{text}." : $"{text}, and then run these commands:", commands);
}
