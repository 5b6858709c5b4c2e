using Tenet.Protocol.Calls;

namespace Tenet.Server.Features.Quotas;

/// <summary>Limits the keys and bytes below a prefix.</summary>
internal static class QuotasFeature
{
    public static void AddTo(MemberCore core)
    {
        PrefixAdmission admission = new(core.Data, core.Requests.Reads, core.Requests.Stepped);
        core.Hooks.Writes = admission;
        core.Findings.Add(new PrefixRules(core.Local, core.Data.Store, admission));
        QuotaMetrics.Register(core.Metrics, core.Data.Store, admission, core.Requests.Access);

        QuotaService service = new(core.Local, core.Data.Store, core.Requests, core.Records);
        core.Methods.Unary(Routes.QuotaSet, service.Set);
        core.Methods.Unary(Routes.QuotaDelete, service.Delete);
        core.Methods.Unary(Routes.QuotaList, service.List);
    }
}
