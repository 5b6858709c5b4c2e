using Google.Protobuf;
using Tenet.Protocol.Errors;

namespace Tenet.Simulation.Checking;

/// <summary>A write with an ID: its attempts, and what members said about them.</summary>
/// <param name="User">Its user; empty while authentication is off.</param>
/// <param name="Id">Other users have the same IDs.</param>
/// <param name="Request">What every attempt sends.</param>
internal sealed record WriteRecord(string User, UInt128 Id, IMessage Request)
{
    public List<Attempt> Attempts { get; } = [];

    public override string ToString() => $"write {Id:x} of '{User}', {Request.GetType().Name} {Request}: {string.Join("; ", Attempts)}";
}

/// <summary>One call of a write with an ID.</summary>
internal sealed class Attempt(bool isRepeat)
{
    public bool IsRepeat => isRepeat;

    /// <summary>The member that it has reached; 0 for none.</summary>
    public ulong Member { get; set; }

    /// <summary>Which start of that member it has reached.</summary>
    public int Life { get; set; }

    /// <summary>When it arrived, as a timestamp of that member.</summary>
    public long ArrivedAt { get; set; }

    /// <summary>The last entry that any member had applied when it arrived.</summary>
    public ulong ArrivedAfter { get; set; }

    public IMessage? Response { get; set; }

    public EtcdError? Error { get; set; }

    /// <summary>True if its error says that this attempt has no effect.</summary>
    public bool IsVoid => Error is not null && (Error == OnceErrors.CannotTell || Refusals.RuleOutEffect(Error));

    /// <summary>The refusal that holds for all attempts so far; null if this one has not got any.</summary>
    public EtcdError? Refusal => Error is not null && OnceErrors.ReasonIn(Error.Message) is { } reason ? new EtcdError(Error.Code, reason)
        : IsVoid && !isRepeat ? Error
        : null;

    /// <summary>The revision of the write, if the member could not rebuild its result.</summary>
    public long? LostAt => Error is null ? null : OnceErrors.RevisionIn(Error.Code, Error.Message);

    public override string ToString() => $"at {Member:x} {Error?.Message ?? (Response is null ? "no answer" : $"revision {Answers.Revision(Response)}")}";
}
