using Tenet.Client.Calls;
using Tenet.Protocol.Errors;

namespace Tenet.Client.Routing;

/// <summary>Decides what follows a failed attempt, from facts alone (docs/spec/writes.md, 1). <see cref="RoutedCall"/> carries it out.</summary>
internal static class RetryDecision
{
    private const int AttemptsMax = 100;
    private const int PauseMilliseconds = 25;

    /// <summary>The first line that fits decides.</summary>
    public static RetryStep After(RetryState state, RetryFacts call, CallException failure)
    {
        if (call.Sent == Sent.TicketQuestion)
            return WithoutTicket(state, call, failure);

        // Unlike any other refusal of a repeat, this one holds for all attempts.
        if (state.IsOpen && failure.Reason == Reason.RefusedWhenApplied)
            return new(RetryMove.Fail, Counted(state) with { Doubt = null, MayHaveRun = false }, Reasons.RefusalIn(failure));

        // A first attempt has done nothing because of its ID.
        bool isFirstWithId = call.Sent == Sent.WithId && !state.IsOpen;
        if (isFirstWithId && TakesNoIds(failure))
            return new(RetryMove.AvoidIds, SetBack(state, call), failure);
        if (isFirstWithId && failure.Reason == Reason.CannotTell)
            return new(state.HasDroppedTicket ? RetryMove.SuspendIds : RetryMove.DropTicket, state with { HasDroppedTicket = true, StaysPlain = state.HasDroppedTicket }, failure);

        // Only a member that has executed the request sends a response.
        if (failure.IsTooLarge && call.Writes)
            return new(RetryMove.Fail, state with { MayHaveRun = true }, AnswerLost(failure));

        // A caller that sets a limit for one call expects this, so it is not counted.
        if (failure.IsTooLarge && call.Options.ReceiveBytesMax < int.MaxValue)
            return new(RetryMove.Fail, state, failure);
        if (IsObstacle(call, failure))
            return Patiently(RetryMove.Repeat, state with { Obstacle = failure }, call, failure);

        RetryState next = FailureKinds.MayHaveRun(failure) ? InDoubt(state, call, failure) : state;
        if (IsOwnTimeout(failure) && state.Obstacle is not null)
            return new(RetryMove.TimeOut, next, failure);
        next = Counted(next);
        if (call.NeedsLogin && next.Logins + 1 < AttemptsMax)
            return new(RetryMove.LogIn, next with { Logins = next.Logins + 1 }, failure);
        if (!MayRepeat(next, call, failure) || (next.Failures >= AttemptsMax && !call.Options.Waits))
            return new(RetryMove.Fail, next, failure);

        // Without an ID, a majority of the endpoints is tried between two pauses.
        if (!next.IsOpen)
            return new(RetryMove.Repeat, next, failure, next.Failures % ((call.Endpoints / 2) + 1) == 0 ? PauseMilliseconds : 0);

        // An answer that a member cuts off is large, and would most likely be cut off there again.
        bool isSpent = state.IsOpen && (CannotTell(failure) || failure.Code == StatusCode.Internal);
        return Patiently(isSpent ? RetryMove.RepeatElsewhere : RetryMove.Repeat, next, call, failure);
    }

    /// <summary>
    /// Gets the failure for the caller of a call that ends. That of a repeat or of a login would say that nothing has happened, also to the callers of a
    /// proxy, who get only its code and text.
    /// </summary>
    public static CallException Conclude(RetryState state, CallException last)
    {
        if (state.Doubt is not { } doubt || WasCarriedOut(last))
            return last;
        bool isEndOfCall = last.Code == StatusCode.DeadlineExceeded || last is ClientDisposedException;
        return isEndOfCall && !WasCarriedOut(doubt) ? last : doubt;
    }

    /// <summary>The endpoint is down, so a plain write would be left in doubt there. Without a connection, nothing says that it fails for tickets alone.</summary>
    private static RetryStep WithoutTicket(RetryState state, RetryFacts call, CallException failure)
    {
        if (!failure.NeverSent)
            (state, failure) = (SetBack(state, call), new CallException(StatusCode.Unavailable, failure.Message, failure) { NeverSent = true });
        return Patiently(RetryMove.Repeat, state with { Obstacle = failure }, call, failure);
    }

    /// <summary>An ID would not cover an attempt that had none, so such a write stays plain.</summary>
    private static RetryState InDoubt(RetryState state, RetryFacts call, CallException failure) => call.Sent == Sent.WithId
        ? state with { MayHaveRun = true, Doubt = WasCarriedOut(failure) ? failure : state.Doubt ?? failure }
        : state with { MayHaveRun = true, StaysPlain = true };

    /// <summary>True if the request was certainly not executed, and any call may try again until its deadline.</summary>
    private static bool IsObstacle(RetryFacts call, CallException failure) => failure is { Code: StatusCode.Unavailable, NeverSent: true } || failure.Reason switch
    {
        Reason.Learner => call.Endpoints > 1,
        Reason.NotAudited when call.Endpoints > 1 => true,
        Reason.NoLeader when call.Options.RequiresLeader => true,
        _ => call.Options.Waits && FailureKinds.IsNotStarted(failure),
    };

    private static bool MayRepeat(RetryState state, RetryFacts call, CallException failure)
    {
        if (state.IsOpen)
            return !IsOwnTimeout(failure) && failure.Reason != Reason.AnswerLostForGood && (FailureKinds.IsTemporary(failure) || CannotTell(failure));
        if (!call.IsRepeatable || failure.Reason == Reason.NoGrpc)
            return false;
        if (call.Options.Waits)
            return FailureKinds.MayHaveRun(failure);

        // A member without a leader fails calls after its own time limit, not the caller's.
        return failure.Code is StatusCode.Unavailable or StatusCode.DeadlineExceeded && !IsOwnTimeout(failure);
    }

    /// <summary>Tries each endpoint once without a pause. After that the pause grows to 200 ms, which an election outlasts anyway.</summary>
    private static RetryStep Patiently(RetryMove move, RetryState state, RetryFacts call, CallException failure) =>
        new(move, state with { Rounds = state.Rounds + 1 }, failure, PauseMilliseconds * Math.Clamp(state.Rounds + 1 - call.Endpoints, 0, 8));

    private static RetryState Counted(RetryState state) => state with { Failures = state.Failures + 1 };

    private static RetryState SetBack(RetryState state, RetryFacts call) => state with { Setbacks = state.Setbacks + 1, StaysPlain = state.Setbacks >= call.Endpoints };

    private static CallException AnswerLost(CallException cause)
    {
        EtcdError lost = LimitErrors.RequestAnswerLost(cause.Message);
        return new CallException(lost.Code, lost.Message, cause);
    }

    /// <summary>True for the client's own timer, which may be a little early by the clock. A member's status has no inner exception.</summary>
    private static bool IsOwnTimeout(CallException failure) => failure is { Code: StatusCode.DeadlineExceeded, InnerException: not null };

    private static bool WasCarriedOut(CallException failure) => failure.Reason is Reason.AnswerLost or Reason.AnswerLostForGood;

    private static bool CannotTell(CallException failure) => failure.Reason == Reason.CannotTell || TakesNoIds(failure);

    /// <summary>True for etcd, and for a proxy that says in gRPC that it lacks the path or forbids it, or that drops the metadata.</summary>
    private static bool TakesNoIds(CallException failure) =>
        failure.Code == StatusCode.Unimplemented || failure.Reason == Reason.BadWriteMetadata || (failure.Code == StatusCode.PermissionDenied && !FailureKinds.IsAboutUser(failure));
}

/// <summary>What an attempt has sent.</summary>
internal enum Sent
{
    /// <summary>etcd's own method.</summary>
    Plain,
    WithId,

    /// <summary>Not the request: the endpoint has failed the question for its ticket.</summary>
    TicketQuestion,
}

/// <summary>What is known about a call and its last attempt, beside the failure.</summary>
/// <param name="Sent">What the attempt has sent.</param>
/// <param name="Writes">True if it matters to the caller whether the request was executed.</param>
/// <param name="IsRepeatable">True if the request may be executed twice.</param>
/// <param name="Options">The options of the whole call.</param>
/// <param name="Endpoints">The number of endpoints.</param>
/// <param name="NeedsLogin">True if the attempt had no effect, and may pass with another token.</param>
internal readonly record struct RetryFacts(Sent Sent, bool Writes, bool IsRepeatable, CallOptions Options, int Endpoints, bool NeedsLogin);

/// <summary>What the attempts of a call have left behind. While none can have been executed, each gets a new ID, or is plain.</summary>
/// <param name="MayHaveRun">True if an attempt may have been executed.</param>
/// <param name="Doubt">The failure that has left the write open, or a later one which says that it was carried out.</param>
/// <param name="StaysPlain">True if no attempt gets a new ID.</param>
/// <param name="HasDroppedTicket">True if a member has not accepted a ticket.</param>
/// <param name="Obstacle">Why the request has last not reached a member that can execute it.</param>
/// <param name="Failures">The failures that were reported. Obstacles and refused IDs are not.</param>
/// <param name="Setbacks">How often an endpoint has given no ticket or taken no ID.</param>
/// <param name="Logins">How often the token was given up.</param>
/// <param name="Rounds">The obstacles, and the repeats with an ID. They make the pause grow.</param>
internal readonly record struct RetryState(
    bool MayHaveRun, CallException? Doubt, bool StaysPlain, bool HasDroppedTicket, CallException? Obstacle, int Failures, int Setbacks, int Logins, int Rounds)
{
    /// <summary>True if an attempt with an ID may have been executed. The write is then sent only with that ID and that ticket.</summary>
    public bool IsOpen => Doubt is not null;
}

internal enum RetryMove
{
    Fail,

    /// <summary>Fail with the deadline, and name the obstacle as its cause.</summary>
    TimeOut,

    // All others make another attempt.
    Repeat,

    /// <summary>This endpoint is of no more use to the open write.</summary>
    RepeatElsewhere,

    /// <summary>Get a new token first.</summary>
    LogIn,

    /// <summary>Get a new ticket first.</summary>
    DropTicket,

    /// <summary>The endpoint has refused a new ticket too. It gets plain writes for a moment.</summary>
    SuspendIds,

    /// <summary>The endpoint takes no IDs. It gets plain writes for a long time.</summary>
    AvoidIds,
}

/// <summary>The next move and state, the failure as the caller and the log should see it, and the pause before the next attempt.</summary>
internal readonly record struct RetryStep(RetryMove Move, RetryState State, CallException Failure, int PauseMilliseconds = 0);
