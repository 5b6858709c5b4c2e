namespace Tenet.Server.Features.Audit;

/// <summary>Writes who has done what into the audit log.</summary>
internal static class AuditFeature
{
    public static void AddTo(MemberCore core, AuditLog? log)
    {
        AuditLog.Register(core.Metrics, log);
        if (log is null)
            return;
        core.Hooks.Calls = new CallAudit(log, core.Requests.Access, core.Data.Store);
        core.Findings.Add(new AuditRules(core.Local, log));
    }
}
