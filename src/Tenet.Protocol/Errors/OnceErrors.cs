using System.Globalization;

namespace Tenet.Protocol.Errors;

/// <summary>What a member says about a write that has an ID.</summary>
internal static class OnceErrors
{
    /// <summary>The call lacks its metadata, or a proxy has dropped it. Nothing was executed. Send it, or use etcd's method.</summary>
    public static EtcdError BadMetadata { get; } = new(
        StatusCode.InvalidArgument,
        "tenet: this method needs the metadata tenet-write-id, with 32 hexadecimal digits and no dashes, and tenet-write-ticket, from tenetpb.Once/Ticket; tenet-write-repeat is true or false");

    /// <summary>
    /// The ticket is older than the member's table of outcomes or is from before a restore, or the leader takes no IDs. This attempt has done nothing. After
    /// a first attempt, begin again with a new ticket, or with etcd's method if that is empty. After a repeat, ask another member.
    /// </summary>
    public static EtcdError CannotTell { get; } = new(
        StatusCode.FailedPrecondition,
        "tenet: this member cannot tell whether a write with this ID was applied; ask another member, or get a new ticket if this was the first attempt");

    /// <summary>The same user has made another request with this ID. Nothing was executed. Give each write a random ID.</summary>
    public static EtcdError IdInUse { get; } = new(StatusCode.InvalidArgument, "tenet: another request was applied with this tenet-write-id; give each write its own");

    /// <summary>The result of a repeat whose write was refused when it was applied. Unlike any other refusal of a repeat, it holds for all attempts.</summary>
    public static EtcdError Refused(StatusCode code, string reason) => new(code, Words.Refused + reason);

    /// <summary>The reason that <see cref="Refused"/> was given; null for any other text.</summary>
    public static string? ReasonIn(string message) => message.StartsWith(Words.Refused, StringComparison.Ordinal) ? message[Words.Refused.Length..] : null;

    /// <summary>The cause for <see cref="LostAnswers"/> if a repeat's result cannot be rebuilt.</summary>
    public static string LostAt(long revision, string why) => string.Create(CultureInfo.InvariantCulture, $"{Words.Revision}{revision}; {why}");

    /// <summary>The revision that <see cref="LostAt"/> has named; null for any other status.</summary>
    public static long? RevisionIn(StatusCode code, string message)
    {
        int at = message.IndexOf(Words.Revision, StringComparison.Ordinal);
        if (at < 0 || !LostAnswers.IsOne(code, message))
            return null;
        ReadOnlySpan<char> rest = message.AsSpan(at + Words.Revision.Length);
        return long.TryParse(rest[..Math.Max(rest.IndexOf(';'), 0)], NumberStyles.None, CultureInfo.InvariantCulture, out long revision) ? revision : null;
    }

    /// <summary>Clients recognize these.</summary>
    private static class Words
    {
        public const string Refused = "tenet: the write was refused: ";
        public const string Revision = "it was applied at revision ";
    }
}
