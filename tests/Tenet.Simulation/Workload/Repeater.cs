using System.Globalization;
using Google.Protobuf;
using Tenet.Foundation.Randomness;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Services;
using Tenet.Simulation.Calls;
using Tenet.Simulation.Checking;
using Tenet.Simulation.Worlds;
using Tenet.State.Mvcc;

namespace Tenet.Simulation.Workload;

/// <summary>
/// Sends writes with an ID, and repeats each at any member until it has the result (docs/spec/writes.md). It has worse luck than a real client:
/// it loses answers, gives up on attempts early, and its attempts may arrive seconds late.
/// </summary>
internal sealed class Repeater(World world, ClientPort port, SeededRandom random, TimeSpan timeout)
{
    private const int RefusalsMax = 6;

    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(10);

    private string? _ticket;

    /// <summary>Keeps its ticket for some writes, so that tickets have every age.</summary>
    /// <returns>Null if the member gives none: the write has to go without an ID.</returns>
    public async Task<string?> TicketAsync(SimMember target)
    {
        if (_ticket is not null && random.Chance(0.7))
            return _ticket;
        Outcome<TicketResponse> given = await port.CallAsync<TicketResponse>(target, new TicketRequest(), timeout);
        return _ticket = given.Response is { Ticket: [_, ..] text } ? text : null;
    }

    /// <summary>Makes all attempts of one write.</summary>
    /// <returns>The attempt that has its result; null if the outcome stays unknown.</returns>
    public async Task<Attempt?> WriteAsync<T>(SimMember target, IMessage request, string ticket, Pace pace)
        where T : class, IMessage, new()
    {
        string user = world.Plan.Calls.HasUsers ? port.User : "";
        WriteRecord write = new(user, world.Load.NextWriteId(user), request);
        world.History.Writes.Add(write);
        world.Calls.Add(CallEvent.WritesWithId);
        PermissionChecker permissions = new(world, port.User, request);
        TimeSpan endsAt = world.Time + Deadline;
        for (int i = 0; world.Time < endsAt && !IsHopeless(write); i++)
        {
            if (await port.LogInAsync(target) && await AttemptAsync<T>(target, write, ticket, pace, permissions) is { } attempt && IsResult(attempt))
                return attempt;
            await world.Delay(random.Chance(0.1) ? random.NextDouble() * TimeSpan.FromSeconds(3) : TimeSpan.FromMilliseconds(random.Logarithmic(1, Math.Min(100 * (i + 1), 1_000))));
            target = world.PickForClient(random);
        }

        world.Calls.Add(CauseOfUnknown(write), write.Attempts.Count > 0);
        return null;
    }

    /// <summary>A client that is refused again and again gives up, so that it goes on with other calls.</summary>
    private static bool IsHopeless(WriteRecord write) => write.Attempts.Count(static attempt => attempt.IsVoid || Refusals.IsForSpace(attempt.Error)) >= RefusalsMax;

    private static CallEvent CauseOfUnknown(WriteRecord write) =>
        write.Attempts.Exists(static attempt => attempt.Error == OnceErrors.CannotTell) ? CallEvent.UnknownWithIdForgotten
        : write.Attempts.Exists(static attempt => attempt.IsRepeat && (attempt.IsVoid || Refusals.IsForSpace(attempt.Error))) ? CallEvent.UnknownWithIdRefused
        : CallEvent.UnknownWithIdUnanswered;

    private static bool IsResult(Attempt attempt) => attempt is { Response: not null } or { Refusal: not null } or { LostAt: not null };

    /// <returns>Null if its answer is lost.</returns>
    private async Task<Attempt?> AttemptAsync<T>(SimMember target, WriteRecord write, string ticket, Pace pace, PermissionChecker permissions)
        where T : class, IMessage, new()
    {
        Attempt attempt = new(isRepeat: write.Attempts.Count > 0);
        write.Attempts.Add(attempt);

        // Later attempts have no bad luck, so that it alone leaves no outcome unknown.
        bool isUnlucky = write.Attempts.Count <= 2;
        CallHead head = new(CallHead.OncePathOf(write.Request)!, port.Token, pace)
        {
            Write = (write.Id.ToString("x32", CultureInfo.InvariantCulture), ticket, attempt.IsRepeat),
            LateBy = isUnlucky && random.Chance(0.03) ? random.NextDouble() * TimeSpan.FromSeconds(3) : TimeSpan.Zero,
            IsCancelledLate = random.Chance(0.5),
        };
        bool isImpatient = isUnlucky && (head.LateBy > TimeSpan.Zero || random.Chance(0.15));
        SimProcess? server = null;
        Outcome<T> outcome = await port.CallAsync<T>(target, head, write.Request, isImpatient ? TimeSpan.FromMilliseconds(random.Logarithmic(1, 500)) : timeout, () =>
        {
            if (write.Attempts.TrueForAll(static each => each.Member == 0))
                permissions.Arrived(target);
            server = target.Process!;
            (attempt.Member, attempt.Life) = (target.MemberId, server.Life);
            (attempt.ArrivedAt, attempt.ArrivedAfter) = (target.Clock.GetTimestamp(), world.Checker!.Reference.Index);
            world.Calls.Add(CallEvent.LateAttempts, attempt.Error is not null);
        });
        (attempt.Response, attempt.Error) = (outcome.Response, outcome.Error);
        world.Trace.Add(world.Now, TraceKind.Client, "o", port.Number, (long)write.Id, attempt.ToString());
        permissions.Ended(outcome.Error?.Message);
        server?.Recall.Ended(write, attempt, WriteTicket.Parse(ticket)!.Value);
        if (attempt.Error == OnceErrors.CannotTell)
            _ticket = null;
        return isUnlucky && random.Chance(0.1) ? null : attempt;
    }
}
