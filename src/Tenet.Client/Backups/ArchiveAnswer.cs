using Tenet.Client.Calls;
using Tenet.Client.Surveys;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Client.Backups;

/// <summary>What an endpoint has said about the archive. One that has neither a status nor a failure does not know the service.</summary>
/// <param name="Endpoint">The address that was asked.</param>
/// <param name="Status">Its answer.</param>
/// <param name="Failure">Why nothing is known about it.</param>
internal sealed record ArchiveAnswer(string Endpoint, BackupStatusResponse? Status = null, string? Failure = null)
{
    public ulong MemberId => Status?.Header?.MemberId ?? 0;

    public bool IsWriter => Status is { IsWriter: true };

    /// <summary>How the call has failed; null if it has not.</summary>
    public CallException? Error { get; private init; }

    public static ArchiveAnswer Of(string endpoint, MemberReply<BackupStatusResponse> reply, Wording words) => new(endpoint, reply.Answer, FailureOf(reply, words)) { Error = reply.Failure };

    private static string? FailureOf(MemberReply<BackupStatusResponse> reply, Wording words) => reply switch
    {
        { Failure: null or { Code: StatusCode.Unimplemented } } => null,
        { UrlFault: UrlFault.NoTls } => "not asked, because it has no TLS",
        { UrlFault: UrlFault.Malformed } => words.Sentence(reply.Failure.Message),
        _ => words.Failure(reply.Failure),
    };
}
