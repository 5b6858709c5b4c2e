using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Simulation.Checking;

/// <summary>
/// What members said about a write with an ID is what the log says. It runs at the end, because an attempt may be executed long after its client has
/// given up. The content of a result is the business of <see cref="LinearizabilityChecker"/>.
/// </summary>
internal static class WriteChecker
{
    public static Violation? Check(WriteRecord write, AppliedWrite? applied)
    {
        string? problem = write.Attempts.Select(attempt => CheckAttempt(write, attempt, applied)).FirstOrDefault(static problem => problem is not null);
        if (applied is { } entry && write.Attempts.TrueForAll(attempt => !MayHaveMade(attempt, entry)))
            problem ??= "each attempt at the member that proposed it was said to have done nothing";
        return problem is null ? null : new Violation(CheckerNames.AppliedOnce, $"{problem}: {write}; the log has {applied?.ToString() ?? "nothing"}");
    }

    private static string? CheckAttempt(WriteRecord write, Attempt attempt, AppliedWrite? applied) => attempt switch
    {
        _ when attempt.Error == OnceErrors.IdInUse || attempt.Error == OnceErrors.BadMetadata => "a sound call was rejected",
        { Response: not null } when write.Request is TxnRequest txn && Answers.OnlyReads(txn) => null,
        { Response: not null } or { LostAt: not null } when applied is not { IsRefused: false } => "a write is reported that was not carried out",
        { Response: PutResponse or DeleteRangeResponse or TxnResponse } when Answers.Revision(attempt.Response) != applied?.Revision => "the answer has another revision",
        { LostAt: { } revision } when revision != applied?.Revision => "the lost answer names another revision",
        { Refusal: not null } when applied is { IsRefused: false } && (attempt.IsRepeat || write.Attempts.Count == 1) => "a write was refused and carried out",
        { Refusal: not null, IsRepeat: true } when applied is null => "a refusal is reported for an entry that there is not",
        _ => null,
    };

    /// <summary>A request's ID begins with the last 16 bits of its member's. A refusal may come from the entry itself, but "cannot tell" never does.</summary>
    private static bool MayHaveMade(Attempt attempt, AppliedWrite applied) =>
        (ushort)attempt.Member == applied.RequestId >> 48 && attempt.Error != OnceErrors.CannotTell && (applied.IsRefused || !attempt.IsVoid);
}
