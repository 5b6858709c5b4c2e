using Tenet.Protocol.Findings;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Findings;
using Tenet.Server.Messages;

namespace Tenet.Server.Features.Audit;

/// <summary>Whether the audit log gets its lines.</summary>
internal sealed class AuditRules(LocalMember member, AuditLog audit) : IFindingRules
{
    private readonly RisingCounter _losses = new();

    public IEnumerable<Symptom> Look()
    {
        if (audit.IsBlocked)
            yield return new(Blocked()) { IsPublic = true };
        if (_losses.Follow(audit.LostLines, member.Now) is var (level, age))
            yield return new(Lost(level, age)) { IsPublic = true };
    }

    private static Finding Blocked() => Finding.Of(
        "audit-log-blocked", Levels.Critical, "The audit log cannot be written",
        "The member refuses all writes, because it cannot record them.",
        "Free or repair the disk of `--audit-log`. The member's log has the error.");

    private static Finding Lost(string level, string age) => Finding.Of(
        "audit-lines-lost", level, "The audit log has lost lines",
        $"Lines were dropped {age}, because the output failed or was too slow.",
        "Check the disk of `--audit-log`. Its line with the event `lost` says how many are missing.");
}
