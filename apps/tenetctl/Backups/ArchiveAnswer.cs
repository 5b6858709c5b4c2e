using Tenet.Ctl.Members;
using Tenet.Ctl.Usage;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Ctl.Backups;

/// <summary>What an endpoint has said about the archive. One that has neither a status nor a failure does not know the service.</summary>
/// <param name="Endpoint">The address that was asked.</param>
/// <param name="Status">Its answer.</param>
/// <param name="Failure">Why nothing is known about it, in words that are safe for a terminal.</param>
internal sealed record ArchiveAnswer(string Endpoint, BackupStatusResponse? Status = null, string? Failure = null)
{
    public ulong MemberId => Status?.Header?.MemberId ?? 0;

    public bool IsWriter => Status is { IsWriter: true };

    public static ArchiveAnswer Of(string endpoint, MemberReply<BackupStatusResponse> reply) => new(endpoint, reply.Answer, reply switch
    {
        { Failure: null or { Code: StatusCode.Unimplemented } } => null,
        { UrlFault: UrlFault.NoTls } => "not asked, because it has no TLS",
        { UrlFault: UrlFault.Malformed } => PrintedText.Sentence(reply.Failure.Message),
        _ => UsageErrors.Text(reply.Failure),
    });
}
