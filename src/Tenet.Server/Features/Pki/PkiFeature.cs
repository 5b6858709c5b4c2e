using Tenet.Protocol.Calls;

namespace Tenet.Server.Features.Pki;

/// <summary>The cluster's own CA: tokens, machines, and the certificates of users. A machine's host uses these parts.</summary>
internal sealed record PkiFeature(MachineRoll Machines, MemberAddresses Addresses, CertificateRevoker Revoker)
{
    public static PkiFeature AddTo(MemberCore core)
    {
        CaRecord record = new(core.Environment, core.Records);
        MachineRoll machines = new(core.Local, core.State, core.Environment.Peers, core.Data, record);
        MemberAddresses addresses = new(core.Local, core.State, core.Environment.Peers, core.Data.Members, core.Requests.Proposals, core.ChangeMembersAsync);
        ExpiredUsers expired = new(core.Local.Clock);
        CertificateRevoker revoker = new(core.Local, core.Environment, core.Data, core.Requests, record, machines, expired);
        core.Hooks.Users = revoker;
        core.Hooks.CompleteRecord = changed => MachineKeys.Note(changed, core.Local.Clock.GetUtcNow());
        core.Findings.Add(new PkiRules(core.Environment, core.Data));
        PkiMetrics.Register(core.Metrics, core.Data.Members.Record, core.Local.Clock);

        PkiService service = new(core.Local.Clock, core.Data.Auth, record, machines, revoker, new CertificateIssuer(core.Local, core.Data, record, expired), expired);
        core.Methods.Unary(Routes.PkiStatus, service.Status);
        core.Methods.Unary(Routes.PkiCreateToken, service.CreateToken);
        core.Methods.Unary(Routes.PkiRevokeToken, service.RevokeToken);
        core.Methods.Unary(Routes.PkiIssue, service.Issue);
        core.Methods.Unary(Routes.PkiRevoke, service.Revoke);
        core.Methods.Unary(Routes.PkiCheckRevoke, service.CheckRevoke);
        core.Methods.Unary(Routes.PkiRotate, service.Rotate);
        core.Methods.Unary(Routes.PkiRetire, service.Retire);
        return new PkiFeature(machines, addresses, revoker);
    }
}
