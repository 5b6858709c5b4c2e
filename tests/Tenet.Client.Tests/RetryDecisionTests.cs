using Tenet.Client.Calls;
using Tenet.Client.Routing;
using Tenet.Protocol.Errors;

namespace Tenet.Client.Tests;

/// <summary>The tables of docs/spec/writes.md and docs/reference/client.md: what follows each failure, and what the caller gets if the call ends there.</summary>
public sealed class RetryDecisionTests
{
    private static readonly Dictionary<string, CallException> Failures = new()
    {
        ["lost"] = Of(EtcdErrors.Timeout),
        ["lost as UNKNOWN"] = new(StatusCode.Unknown, EtcdErrors.Timeout.Message),
        ["reset"] = new(StatusCode.Internal, "stream terminated by RST_STREAM", new IOException()),
        ["own timeout"] = CallStatus.DeadlineExceeded(new OperationCanceledException()),
        ["member's timeout"] = Of(EtcdErrors.ContextDeadlineExceeded),
        ["not sent"] = new(StatusCode.Unavailable, "connection refused") { NeverSent = true },
        ["no leader"] = Of(EtcdErrors.NoLeader),
        ["busy"] = Of(EtcdErrors.TooManyRequests),
        ["learner"] = Of(EtcdErrors.NotSupportedForLearner),
        ["not audited"] = Of(LimitErrors.NotAudited),
        ["old token"] = Of(EtcdErrors.InvalidAuthToken),
        ["denied"] = Of(EtcdErrors.PermissionDenied),
        ["no space"] = Of(EtcdErrors.NoSpace),
        ["cannot tell"] = Of(OnceErrors.CannotTell),
        ["bad metadata"] = Of(OnceErrors.BadMetadata),
        ["unimplemented"] = new(StatusCode.Unimplemented, "unknown service"),
        ["forbidden path"] = new(StatusCode.PermissionDenied, "RBAC: access denied"),
        ["result: denied"] = Of(OnceErrors.Refused(StatusCode.PermissionDenied, EtcdErrors.PermissionDenied.Message)),
        ["cut answer"] = Of(LimitErrors.WriteAnswerLost("no memory")),
        ["compacted answer"] = Of(LimitErrors.WriteAnswerLost(OnceErrors.LostAt(7, "compacted"))),
        ["large answer"] = MessageReader.TooLarge(2, 1),
    };

    private static readonly RetryFacts Put = new(Sent.WithId, Writes: true, IsRepeatable: false, new() { RequiresLeader = true }, Endpoints: 3, NeedsLogin: false);
    private static readonly RetryFacts Read = Put with { Sent = Sent.Plain, Writes = false, IsRepeatable = true };

    private static readonly Dictionary<string, RetryFacts> Calls = new()
    {
        ["put"] = Put,
        ["ticket"] = Put with { Sent = Sent.TicketQuestion },
        ["plain put"] = Put with { Sent = Sent.Plain },
        ["plain put, one endpoint"] = Put with { Sent = Sent.Plain, Endpoints = 1, Options = CallOptions.None },
        ["plain revocation"] = Read with { Writes = true },
        ["read"] = Read,
        ["waiting read"] = Read with { Options = CallOptions.Waiting },
    };

    [Theory]

    // A first attempt with an ID.
    [InlineData("put", "lost", "Repeat, open", "OutcomeUnknown")]
    [InlineData("put", "lost as UNKNOWN", "Repeat, open", "OutcomeUnknown")]
    [InlineData("put", "reset", "Repeat, open", "OutcomeUnknown")]
    [InlineData("put", "member's timeout", "Repeat, open", "OutcomeUnknown")]
    [InlineData("put", "own timeout", "Fail, open", "OutcomeUnknown")]
    [InlineData("put", "not sent", "Repeat", "Unavailable")]
    [InlineData("put", "no leader", "Repeat", "Unavailable")]
    [InlineData("put", "learner", "Repeat", "Unavailable")]
    [InlineData("put", "not audited", "Repeat", "Unavailable")]
    [InlineData("put", "busy", "Fail", "Unavailable")]
    [InlineData("put", "old token", "LogIn", "AccessDenied")]
    [InlineData("put", "denied", "Fail", "AccessDenied")]
    [InlineData("put", "no space", "Fail", "NoSpace")]
    [InlineData("put", "cannot tell", "DropTicket", "Call")]
    [InlineData("put", "cannot tell > cannot tell", "SuspendIds, plain", "Call")]
    [InlineData("put", "unimplemented", "AvoidIds", "Call")]
    [InlineData("put", "bad metadata", "AvoidIds", "Call")]
    [InlineData("put", "forbidden path", "AvoidIds", "AccessDenied")]
    [InlineData("put", "unimplemented > unimplemented > unimplemented > unimplemented", "AvoidIds, plain", "Call")]
    [InlineData("put", "large answer", "Fail", "OutcomeUnknown")]
    [InlineData("put", "no leader > own timeout", "TimeOut, open", "OutcomeUnknown")]

    // A repeat.
    [InlineData("put", "lost > lost", "Repeat, open", "OutcomeUnknown")]
    [InlineData("put", "lost > not sent", "Repeat, open", "OutcomeUnknown")]
    [InlineData("put", "lost > busy", "Repeat, open", "OutcomeUnknown")]
    [InlineData("put", "lost > old token", "LogIn, open", "OutcomeUnknown")]
    [InlineData("put", "lost > denied", "Fail, open", "OutcomeUnknown")]
    [InlineData("put", "lost > no space", "Fail, open", "OutcomeUnknown")]
    [InlineData("put", "lost > own timeout", "Fail, open", "OutcomeUnknown")]
    [InlineData("put", "lost > cannot tell", "RepeatElsewhere, open", "OutcomeUnknown")]
    [InlineData("put", "lost > unimplemented", "RepeatElsewhere, open", "OutcomeUnknown")]
    [InlineData("put", "lost > forbidden path", "RepeatElsewhere, open", "OutcomeUnknown")]
    [InlineData("put", "lost > cut answer", "RepeatElsewhere, open", "OutcomeUnknown")]
    [InlineData("put", "lost > compacted answer", "Fail, open", "AnswerLost")]
    [InlineData("put", "lost > result: denied", "Fail", "AccessDenied")]

    // The question for a ticket has sent no write.
    [InlineData("ticket", "lost", "Repeat", "Unavailable")]
    [InlineData("ticket", "lost > lost > lost > lost", "Repeat, plain", "Unavailable")]
    [InlineData("ticket", "not sent > not sent > not sent > not sent", "Repeat", "Unavailable")]

    // Without an ID.
    [InlineData("plain put", "lost", "Fail, plain", "OutcomeUnknown")]
    [InlineData("plain put", "reset", "Fail, plain", "OutcomeUnknown")]
    [InlineData("plain put", "no leader", "Repeat", "Unavailable")]
    [InlineData("plain put", "unimplemented", "Fail", "Call")]
    [InlineData("plain put, one endpoint", "not sent", "Repeat", "Unavailable")]
    [InlineData("plain put, one endpoint", "no leader", "Fail", "Unavailable")]
    [InlineData("plain put, one endpoint", "learner", "Fail", "Unavailable")]
    [InlineData("plain put, one endpoint", "not audited", "Fail", "Unavailable")]
    [InlineData("plain revocation", "lost", "Repeat, plain", "OutcomeUnknown")]
    [InlineData("read", "lost", "Repeat, plain", "Unavailable")]
    [InlineData("read", "member's timeout", "Repeat, plain", "Unavailable")]
    [InlineData("read", "own timeout", "Fail, plain", "Unavailable")]
    [InlineData("read", "reset", "Fail, plain", "Unavailable")]
    [InlineData("read", "busy", "Fail", "Unavailable")]
    [InlineData("read", "large answer", "Fail", "TooLarge")]
    [InlineData("waiting read", "reset", "Repeat, plain", "Unavailable")]
    [InlineData("waiting read", "busy", "Repeat", "Unavailable")]
    [InlineData("waiting read", "denied", "Fail", "AccessDenied")]
    public void The_next_step_follows_from_the_failures_so_far(string call, string failures, string expected, string exception)
    {
        RetryStep step = Run(call, failures.Split(" > "))[^1];
        string stage = step.State.IsOpen ? ", open" : step.State.StaysPlain ? ", plain" : "";
        Assert.Equal((expected, exception + "Exception"), ($"{step.Move}{stage}", Outcome(call, step).GetType().Name));
    }

    [Theory]
    [InlineData("put", "lost", 100)]
    [InlineData("put", "old token", 100)]
    [InlineData("read", "lost", 100)]
    [InlineData("waiting read", "old token", 100)]
    [InlineData("waiting read", "lost", 1000)]
    [InlineData("put", "no leader", 1000)]
    public void Only_obstacles_and_waiting_calls_have_no_limit_of_attempts(string call, string failure, int attempts) =>
        Assert.Equal(attempts, Run(call, Enumerable.Repeat(failure, 1000)).Count);

    [Theory]
    [InlineData("put", "lost", "0 0 0 25 50 75 100 125 150 175 200 200")]
    [InlineData("plain put", "no leader", "0 0 0 25 50 75 100 125 150 175 200 200")]
    [InlineData("read", "lost", "0 25 0 25 0 25 0 25 0 25 0 25")]
    public void Other_endpoints_are_tried_before_a_pause(string call, string failure, string milliseconds) =>
        Assert.Equal(milliseconds, string.Join(' ', Run(call, Enumerable.Repeat(failure, 12)).Select(static step => step.PauseMilliseconds)));

    [Theory]
    [InlineData("put")]
    [InlineData("plain put")]
    public void In_any_order_of_failures_a_write_in_doubt_is_neither_sent_anew_nor_called_refused(string call)
    {
        foreach (string[] failures in from a in Failures.Keys from b in Failures.Keys from c in Failures.Keys select new[] { a, b, c })
        {
            bool isInDoubt = false;
            foreach ((RetryStep step, string failure) in Run(call, failures).Zip(failures))
            {
                isInDoubt = (isInDoubt || failure == "large answer" || FailureKinds.MayHaveRun(Failures[failure])) && failure != "result: denied";
                bool isSafe = !isInDoubt || step.State.IsOpen || step.Move is RetryMove.Fail or RetryMove.TimeOut;
                Assert.True(isSafe && isInDoubt == Outcome(call, step) is OutcomeUnknownException, string.Join(" > ", failures));
            }
        }
    }

    private static CallException Of(EtcdError error) => new(error.Code, error.Message);

    private static CallException Outcome(string call, RetryStep step) =>
        FailureKinds.Typed(RetryDecision.Conclude(step.State, step.Failure), step.State.MayHaveRun && Calls[call].Writes);

    /// <summary>The steps until the call or the failures end.</summary>
    private static List<RetryStep> Run(string call, IEnumerable<string> failures)
    {
        List<RetryStep> steps = [];
        foreach (string failure in failures.TakeWhile(_ => steps is not [.., { Move: RetryMove.Fail or RetryMove.TimeOut }]))
            steps.Add(RetryDecision.After(steps.LastOrDefault().State, Calls[call] with { NeedsLogin = failure == "old token" }, Failures[failure]));
        return steps;
    }
}
