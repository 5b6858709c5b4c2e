using Google.Protobuf;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Simulation.Calls;
using Tenet.Simulation.Worlds;

namespace Tenet.Simulation.Checking;

/// <summary>
/// Follows one call. It may be answered only if its user had the permission at some moment of the call, and denied only if the user lacked it at some
/// moment.
/// </summary>
internal sealed class PermissionChecker(World world, string user, IMessage request)
{
    private ulong _firstIndex;

    /// <summary>The call has reached its member. One that the member decides alone may see permissions as old as the member's state.</summary>
    public void Arrived(SimMember target)
    {
        bool isLocal = request is WatchCreateRequest or CompactionRequest || Answers.IsLocal(request);
        _firstIndex = isLocal ? target.Member!.Engine.State.AppliedIndex : world.Checker?.Reference.Index ?? 0;
    }

    /// <summary>The client has its answer, or the text of an error.</summary>
    public void Ended(string? error)
    {
        bool isAnswered = error is null;
        bool isDenied = error?.EndsWith(EtcdErrors.PermissionDenied.Message, StringComparison.Ordinal) == true;
        if (world.Checker is not { } checker || !(isAnswered || isDenied))
            return;
        world.Calls.Add(request is WatchCreateRequest ? CallEvent.DeniedWatches : CallEvent.DeniedCalls, isDenied);
        if (checker.Reference.AuthSince(_firstIndex).Any(auth => auth.Allows(user, request) == isAnswered))
            return;
        string verdict = isAnswered ? "was answered without the permission" : "was denied despite the permission";
        world.Fail(new Violation(CheckerNames.Permissions, $"user '{user}' {verdict}, from entry {_firstIndex} on: {request.GetType().Name} {request}"));
    }
}
