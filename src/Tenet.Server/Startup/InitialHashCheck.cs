using Tenet.Foundation.Logging;
using Tenet.Protocol.Errors;
using Tenet.Server.Apply;
using Tenet.Server.Messages;
using Tenet.Server.Tasks;
using Tenet.State.Mvcc;

namespace Tenet.Server.Startup;

/// <summary>
/// Compares the history of a member that restarts with that of the others. If it differs and no majority has the same hash, the member does
/// not start, because its data may be wrong. If a majority agrees with it, it starts; etcd would not, so that one wrong member could keep
/// the others from starting.
/// </summary>
internal sealed class InitialHashCheck(LocalMember member, MemberData data)
{
    /// <summary>False if the options turn it off, or if there is nobody to compare with.</summary>
    public bool IsDue =>
        member.Options.InitialCorruptCheck && data.Members.Current.Members.Any(other => other.Id != member.MemberId);

    /// <summary>Gets this member's hash.</summary>
    /// <exception cref="MemberStartException">This member has no hash; the text is etcd's.</exception>
    public HashKvResult Begin()
    {
        member.Log.Info("starting initial corruption check", member.IdField, new LogField("timeout", member.Options.RequestTimeout));
        Outcome<HashKvResult> outcome = data.Store.HashFromMemory(0);
        if (outcome.IsRefused)
            throw new MemberStartException($"{member.MemberId} failed to fetch hash ({outcome.Error.Message})");

        return outcome.Response;
    }

    public void Log(HashKvResult own, IReadOnlyList<HashAnswer> answers)
    {
        foreach (HashAnswer answer in answers)
            Log(answer, own);
    }

    /// <exception cref="MemberStartException">The hashes differ, and this member's has no majority; the text is etcd's.</exception>
    public void RequireAgreement(HashKvResult own, IReadOnlyList<HashAnswer> answers)
    {
        HashVerdict verdict = HashVerdict.Of(member.MemberId, own, answers);
        if (verdict.Divergent.Count > 0 && verdict.Agreeing < (answers.Count + 1) / 2 + 1)
        {
            member.Log.Error(HashVerdict.NoMajorityAdvice);
            throw new MemberStartException($"{member.MemberId} found data inconsistency with peers");
        }

        member.Log.Info("initial corruption checking passed; no corruption", member.IdField);
    }

    private void Log(HashAnswer answer, HashKvResult own)
    {
        string? line = answer switch
        {
            { Hash: { } hash } when HashVerdict.IsComparable(own, answer) => hash.Hash == own.Hash ? null : "found different hash values from remote peer",
            { Hash: { } hash } => hash.Hash == own.Hash ? null : "found different compact revision values from remote peer",
            { Failure: RefusalException refusal } when refusal.Error == EtcdErrors.FutureRevision => "cannot fetch hash from slow remote peer",
            { Failure: RefusalException refusal } when refusal.Error == EtcdErrors.Compacted => "cannot fetch hash from remote peer; local member is behind",
            _ => null,
        };
        if (line is null)
            return;
        member.Log.Warn(
            line,
            member.IdField,
            new LogField("local-member-revision", own.Revision),
            new LogField("local-member-compact-revision", own.CompactRevision),
            new LogField("local-member-hash", own.Hash),
            new LogField("remote-peer-id", answer.Member.HexId),
            new LogField("remote-peer-endpoints", answer.Member.PeerUrls),
            new LogField("remote-peer-revision", answer.Hash?.Revision ?? 0),
            new LogField("remote-peer-compact-revision", answer.Hash?.CompactRevision ?? 0),
            new LogField("remote-peer-hash", answer.Hash?.Hash ?? 0));
    }
}
