using Google.Protobuf;
using Tenet.Foundation.Randomness;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Simulation.Calls;
using Tenet.Simulation.Checking;
using Tenet.Simulation.Worlds;
using Tenet.State.Mvcc;

namespace Tenet.Simulation.Workload;

/// <summary>A client's calls as the checkers get them. It stays at its member as long as that answers. A call without an answer gives null.</summary>
internal sealed class Session(World world, ClientPort port, SeededRandom random, TimeSpan timeout, bool usesIds = false)
{
    private readonly Repeater? _repeater = usesIds ? new(world, port, random, timeout) : null;
    private readonly string _name = $"c{port.Number}";

    public SimMember Target { get; set; } = world.Members[port.Number % world.Plan.Members];

    /// <summary>The error of the call that has ended last; null if it was answered.</summary>
    public EtcdError? LastError { get; private set; }

    public Task<T?> CallAsync<T>(IMessage request, Pace? pace = null)
        where T : class, IMessage, new() =>
        _repeater is not null && CallHead.OncePathOf(request) is not null ? WriteOnceAsync<T>(_repeater, request, pace) : CallPlainlyAsync<T>(request, pace);

    /// <summary>Calls RangeStream, whose chunks must add up to the answer of Range.</summary>
    public Task<RangeResponse?> StreamAsync(RangeRequest request, Pace pace) => RecordAsync(request, (target, arrived) => port.StreamAsync(target, request, timeout, pace, arrived));

    private Task<T?> CallPlainlyAsync<T>(IMessage request, Pace? pace)
        where T : class, IMessage, new() =>
        RecordAsync(request, (target, arrived) => port.CallAsync<T>(target, request, timeout, pace, arrived));

    /// <summary>All attempts are one operation, from the start of the first to the result.</summary>
    private async Task<T?> WriteOnceAsync<T>(Repeater repeater, IMessage request, Pace? pace)
        where T : class, IMessage, new()
    {
        if (port.NeedsLogin || await repeater.TicketAsync(Target) is not { } ticket)
            return await CallPlainlyAsync<T>(request, pace);
        Operation operation = world.History.Invoke(request, port.Number, Target.MemberId, 0, world.Time);
        world.Trace.Add(world.Now, TraceKind.Client, _name, Target.Index, operation.Invoked, request);
        Attempt? last = await repeater.WriteAsync<T>(Target, request, ticket, pace ?? Pace.Prompt);
        if (last is not { IsRepeat: false })
            Target = world.PickForClient(random);
        if (last?.Refusal is { } refusal)
            operation.Refuse(refusal, world.History.Next(), world.Time);
        if (last?.Response is not T response)
            return null;
        (operation.Member, operation.Life) = (last.Member, last.Life);
        operation.Answer(response, world.History.Next(), world.Time);
        world.Answered(response);
        return response;
    }

    private async Task<T?> RecordAsync<T>(IMessage request, Func<SimMember, Action, Task<Outcome<T>>> send)
        where T : class, IMessage
    {
        SimMember target = Target;
        if (!await port.LogInAsync(target))
        {
            await MoveOnAsync();
            return null;
        }

        Operation operation = world.History.Invoke(request, port.Number, target.MemberId, 0, world.Time);
        PermissionChecker permissions = new(world, port.User, request);
        world.Trace.Add(world.Now, TraceKind.Client, _name, target.Index, operation.Invoked, request);
        Outcome<T> outcome = await send(target, () =>
        {
            target.Reached(operation);
            permissions.Arrived(target);
        });
        LastError = outcome.Error;
        permissions.Ended(outcome.Error?.Message);
        if (!outcome.IsRefused)
        {
            operation.Answer(outcome.Response, world.History.Next(), world.Time);
            world.Trace.Add(world.Now, TraceKind.Client, _name, outcome.Response.CalculateSize(), operation.Completed, outcome.Response);
            world.Answered(outcome.Response);
            return outcome.Response;
        }

        operation.Fail(outcome.Error, world.History.Next(), world.Time);
        world.Trace.Add(world.Now, TraceKind.Client, _name, (int)outcome.Error.Code, 1, outcome.Error.Message);
        if (operation.Outcome != OperationOutcome.Refused || target.Options.IsStandby)
            await MoveOnAsync();
        return null;
    }

    /// <summary>The member does not answer as it should: another one may.</summary>
    private Task MoveOnAsync()
    {
        Target = world.PickForClient(random);
        return world.Delay(random.NextDouble() * TimeSpan.FromMilliseconds(300));
    }
}
