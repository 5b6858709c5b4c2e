using System.Globalization;
using Tenet.Foundation.Processes;
using Tenet.Protocol.Accounting;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Messages;

namespace Tenet.Server.Findings;

/// <summary>The limit of open files. The connection that asks for a report counts too, so a member that is full always says so.</summary>
internal sealed class OpenFileRules(LocalMember member, ConnectionAdmission admission) : IFindingRules
{
    private const long AdvisedFactor = 8;

    private readonly RisingCounter _shortages = new();

    public IEnumerable<Symptom> Look()
    {
        (long count, int limit) = admission.DescriptorShortages;
        if (_shortages.Follow(count, member.Now) is not var (level, age) || OpenFileLimit.Current > (ulong)limit)
            return [];
        string advised = (AdvisedFactor * limit).ToString(CultureInfo.InvariantCulture);
        Finding finding = Finding.Of(
            "open-files-full", level, "Clients were turned away at the limit of open files",
            string.Create(CultureInfo.InvariantCulture, $"There was no file descriptor for more clients {age}. The process may have {limit:N0}."),
            $"`tenetctl top --cluster` shows who has the connections. Close some, or raise the limit: as root with `prlimit --pid PID --nofile={advised}`, "
            + $"and for the next start with `LimitNOFILE={advised}` in the unit of the member or of its container runtime.");
        return [new Symptom(finding) { IsPublic = true }];
    }
}
