using Tenet.Foundation.Threads;
using Tenet.Server.Messages;
using Tenet.State.Apply;

namespace Tenet.Server.Apply;

/// <summary>
/// Completes requests on the thread pool, several on each thread, because to wake a thread costs as much as to apply a put. Callers that do
/// more than send an answer get their own thread, so that they do not delay the others. A few small answers are errands of the thread that applied them.
/// </summary>
/// <remarks>Belongs to the apply loop, which must not end a turn without <see cref="Send"/>.</remarks>
internal sealed class AnswerChain
{
    /// <summary>A longer chain would leave processors idle while one thread completes all requests.</summary>
    private const int LengthMax = 32;

    private const int ErrandLengthMax = 8;

    private PendingRequest? _first;
    private PendingRequest? _last;
    private int _length;
    private bool _hasLarge;

    public void Complete(PendingRequest request, ApplyOutcome result)
    {
        if (!request.SharesThread)
        {
            request.Complete(result);
            return;
        }

        request.Outcome = result;
        _hasLarge |= result.Pending is not null;
        _last?.Chain(request);
        _first ??= request;
        _last = request;
        if (++_length == LengthMax)
            Send();
    }

    /// <summary>Has the collected requests completed.</summary>
    public void Send()
    {
        if (_first is not { } first)
            return;
        bool isBrief = _length <= ErrandLengthMax && !_hasLarge;
        (_first, _last, _length, _hasLarge) = (null, null, 0, false);
        if (!isBrief || !Errands.TryAdd(first, ErrandKinds.Answers))
            first.HandOver();
    }
}
