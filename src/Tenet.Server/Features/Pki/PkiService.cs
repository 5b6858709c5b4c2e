using Tenet.Protocol.Calls;
using Tenet.Protocol.Tenetpb;
using Tenet.State.Auth;

namespace Tenet.Server.Features.Pki;

/// <summary>tenetpb.Pki: join tokens, users' certificates and changes of the CA.</summary>
internal sealed class PkiService(TimeProvider clock, AuthStore auth, CaRecord records, MachineRoll machines, CertificateRevoker revoker, CertificateIssuer issuer, ExpiredUsers expired)
{
    private const long TokenSecondsMax = 366 * 24 * 3600;

    /// <summary>RFC 5280's limit for a common name.</summary>
    private const int NameLengthMax = 64;

    /// <summary>A refusal travels in a header, which clients limit.</summary>
    private const int NamesMax = 20;

    private static readonly TimeSpan SurveyTimeout = TimeSpan.FromSeconds(1);

    /// <summary>A caller that revokes its own certificate must have its answer before its connection ends.</summary>
    private static readonly TimeSpan OwnSurveyTimeout = TimeSpan.FromMilliseconds(350);

    public async ValueTask<ClusterRecord> Status(PkiStatusRequest request, CallContext context)
    {
        ClusterRecord shown = WithoutSecrets(await records.ReadAsync(context.Cancellation));
        if (request.User.Length > 0)
            UserCertificates.Unlist(shown, user => user != request.User);
        return shown;
    }

    public async ValueTask<CreateTokenResponse> CreateToken(CreateTokenRequest request, CallContext context)
    {
        if (request.Seconds is <= 0 or > TokenSecondsMax)
            throw PkiErrors.BadLifetime.ToException();
        RecordedToken token = JoinToken.Create(records.Keys, clock.GetUtcNow().AddSeconds(request.Seconds));
        ClusterRecord changed = await records.ChangeAsync(record => record.Tokens.Add(token), context.Cancellation);
        return new CreateTokenResponse { Token = JoinToken.Of(token, changed, records.Keys).Text, Id = token.Id, Expires = token.Expires };
    }

    public ValueTask<ClusterRecord> RevokeToken(RevokeTokenRequest request, CallContext context) => ChangeAsync(context, record =>
        record.Tokens.Remove(record.Tokens.FirstOrDefault(token => token.Id == request.Id) ?? throw PkiErrors.TokenUnknown.ToException()));

    public async ValueTask<IssueResponse> Issue(IssueRequest request, CallContext context)
    {
        if (request.User.Length is 0 or > NameLengthMax || request.User.Any(char.IsControl) || request.User.StartsWith(ClusterCa.ReservedPrefix, StringComparison.Ordinal))
            throw PkiErrors.BadUserName.ToException();
        if (request.Seconds < 0)
            throw PkiErrors.BadLifetime.ToException();
        return await issuer.IssueAsync(request, context.Cancellation);
    }

    public async ValueTask<Enforcement> Revoke(RevokeRequest request, CallContext context)
    {
        await revoker.RevokeAsync(request.User, context.Cancellation);
        return await revoker.SurveyAsync(context.CommonName == request.User ? OwnSurveyTimeout : SurveyTimeout, context.Cancellation);
    }

    public async ValueTask<Enforcement> CheckRevoke(RevokeRequest request, CallContext context) =>
        request.User.Length == 0 || revoker.HasFiles(request.User) ? await revoker.SurveyAsync(SurveyTimeout, context.Cancellation) : new Enforcement();

    /// <summary>The old CA cross-signs the new one, so members and clients need not change in any order.</summary>
    public ValueTask<ClusterRecord> Rotate(RotateRequest request, CallContext context) => ChangeAsync(context, record =>
    {
        if (record.OldCa is not null)
            throw PkiErrors.ChangeUnderWay.ToException();
        record.OldCa = record.Ca;
        record.Ca = ClusterCa.Create(records.Keys, record.OldCa, clock.GetUtcNow());
        record.OldCa.Key = null;
        record.Tokens.Clear();
        machines.KeepOnlyMembers(record);
    });

    public ValueTask<ClusterRecord> Retire(RetireRequest request, CallContext context) => ChangeAsync(context, record =>
    {
        if (record.OldCa is not { } old)
            return;
        string[] holders =
        [
            .. machines.MembersOnOldCa(record).Select(static listed => $"member {(listed.Name.Length > 0 ? listed.Name : listed.HexId)}"),
            .. old.Users.Except(record.Ca.Users).Except(expired.In(record).Select(static holder => holder.User))
                .Where(user => auth.Current.FindUser(user) is not null).Select(static user => $"user {user}"),
        ];
        if (holders.Length > 0 && !request.Force)
            throw PkiErrors.OldCaInUse(string.Join(", ", holders.Take(NamesMax)) + (holders.Length > NamesMax ? $" and {holders.Length - NamesMax} more" : "")).ToException();
        record.OldCa = null;
    });

    private static ClusterRecord WithoutSecrets(ClusterRecord record)
    {
        ClusterRecord shown = record.Clone();
        shown.Ca.Key = null;
        foreach (RecordedToken token in shown.Tokens)
            token.Secret = null;
        return shown;
    }

    private async ValueTask<ClusterRecord> ChangeAsync(CallContext context, Action<ClusterRecord> change) => WithoutSecrets(await records.ChangeAsync(change, context.Cancellation));
}
