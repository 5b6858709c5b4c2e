using Tenet.Foundation.Files;
using Tenet.Foundation.Text;
using Tenet.Protocol.Findings;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Server.Findings;

/// <summary>The free space on the member's disks, which other programs can fill too.</summary>
internal sealed class DiskRules(MemberOptions options, MemberEnvironment environment) : IFindingRules
{
    private volatile Symptom[] _symptoms = [];

    public IEnumerable<Symptom> Look() => _symptoms;

    public void Measure()
    {
        (string Flag, long? Free)[] disks = [("--data-dir", FreeBytes(options.DataDirectory)), ("--wal-dir", FreeBytes(options.WalDirectory))];
        _symptoms =
        [
            .. disks.Where(disk => disk.Free < CopySpace.WriteReserve + 2 * environment.WalSegmentBytes)
                .Select(disk => new Symptom(NearlyFull(disk.Flag, disk.Free!.Value)) { IsPublic = true }),
        ];
    }

    private long? FreeBytes(string? directory) => string.IsNullOrEmpty(directory) ? null : environment.Files.FreeBytes(directory);

    private Finding NearlyFull(string flag, long free) => Finding.Of(
        "disk-nearly-full", free < environment.WalSegmentBytes ? Levels.Critical : Levels.Warning, $"A disk of {options.Name} is nearly full",
        $"The disk of `{flag}` has {ByteCounts.Format(free)} free. The member stops when a write does not fit. Before that, writes are refused unless a majority has space.",
        "Free space there, or enlarge the disk. Delete no file of the member's log or database.",
        $"{options.Name} {flag}");
}
