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
internal sealed class Session(World world, ClientPort port, SeededRandom random, TimeSpan timeout)
{
    private readonly string _name = $"c{port.Number}";

    public SimMember Target { get; set; } = world.Members[port.Number % world.Plan.Members];

    /// <summary>The error of the call that has ended last; null if it was answered.</summary>
    public EtcdError? LastError { get; private set; }

    public Task<T?> CallAsync<T>(IMessage request, Pace? pace = null)
        where T : class, IMessage, new() =>
        RecordAsync(request, (target, arrived) => port.CallAsync<T>(target, request, timeout, pace, arrived));

    /// <summary>Calls RangeStream, whose chunks must add up to the answer of Range.</summary>
    public Task<RangeResponse?> StreamAsync(RangeRequest request, Pace pace) => RecordAsync(request, (target, arrived) => port.StreamAsync(target, request, timeout, pace, arrived));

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
