using System.Globalization;
using Tenet.Archive;
using Tenet.State.Backends.Checkpoints;
using Tenet.Wal;

namespace Tenet.Server;

/// <summary>All that Tenet adds to etcd's data directory. docs/reference/data-directory.md has the same list, with the formats.</summary>
internal static class DataFiles
{
    // In the directory "member". They belong to its log and database, and are deleted, restored or set aside with them.
    public const string History = "history";
    public const string Lineage = "lineage";
    public const string Loss = "loss";
    public const string Checkpoint = CheckpointOptions.FileName;
    public const string Share = "share";
    public const string DiskAlarm = "disk-alarm";
    public const string ConfirmedDatabase = "db.confirmed";
    public const string Times = "times";
    public const string Journal = "journal";
    public const string Standby = "standby";
    public const string Served = "served";
    public const string Timeline = TimelineOrigin.FileName;
    public const string RestoreTest = "archive-proof";
    public const string PastRead = "archive-read";

    // Beside it, because they must outlast it or take its place.
    public const string DamageReport = "damaged.json";
    public const string DamagedPrefix = "member.damaged-";
    public const string SalvagedPrefix = "member.salvaged-";
    public const string NextMember = "member.next";
    public const string Forced = "member.forced";
    public const string FoundingToken = "member.founding";
    public const string Staging = "member.staging";
    public const string Setup = "member.setup";
    public const string Removed = "member.removed";
    public const string Restoring = "member.restoring";
    public const string RestoreSource = "member.restoring-db";

    /// <summary>When the data in a directory was set aside; null for a name that no healing has made.</summary>
    public static DateTimeOffset? TimeOfDamaged(string name) => name.StartsWith(DamagedPrefix, StringComparison.Ordinal)
        && DateTimeOffset.TryParseExact(name.AsSpan(DamagedPrefix.Length), LogDirectory.TimeFormat, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out DateTimeOffset time)
        ? time
        : null;

    /// <summary>True for the names beside <c>member</c> that Tenet has made, or that its advice has.</summary>
    public static bool IsOwn(string name) =>
        name is DamageReport or DamageReport + ".tmp" or Forced or Forced + ".tmp" or NextMember or Restoring
        || IsOfFounding(name)
        || TimeOfDamaged(name) is not null
        || name.StartsWith(RestoreSource, StringComparison.Ordinal)
        || name.StartsWith(SalvagedPrefix, StringComparison.Ordinal);

    /// <summary>True for the names that a planned start may leave in a data directory.</summary>
    public static bool IsOfFounding(string name) => name is FoundingToken or FoundingToken + ".tmp" or Staging or Setup or Removed;

    /// <summary>True for Tenet's own names that a start may find beside the directory <c>member</c>.</summary>
    public static bool IsExpected(string name) =>
        name is DamageReport or DamageReport + ".tmp" or Forced or Forced + ".tmp"
        || IsOfFounding(name)
        || name.StartsWith(SalvagedPrefix, StringComparison.Ordinal)
        || name.StartsWith(DamagedPrefix, StringComparison.Ordinal);
}
