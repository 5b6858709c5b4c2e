using Tenet.Client.Calls;
using Tenet.CommandLine;
using Tenet.Ctl.Changes;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Output;
using Tenet.Ctl.Times;
using Tenet.Ctl.Usage;
using Tenet.Foundation.Text;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Mvccpb;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Ctl.Undoing;

/// <summary>Has a member restore past keys from its archive. They are fetched whole, so that the member is soon free for the next caller.</summary>
internal sealed class ArchivedKeys(Session session, ulong clusterId)
{
    /// <summary>Asks one endpoint after the other, because members differ in their archive, their disk space and their version.</summary>
    /// <exception cref="CallException">No endpoint has given the keys. It is the refusal that says most.</exception>
    public async Task<PrefixState> FetchAsync(Func<ArchivedRangeRequest> request)
    {
        CallException? refusal = null;
        IEnumerable<ICallInvoker> endpoints = session.Addresses.Count > 1 ? session.Addresses.Select(session.Calls.At) : [session.Calls];
        foreach (ICallInvoker calls in endpoints)
        {
            ChangeSpool keys = new();
            try
            {
                return new PrefixState(await ReceiveAsync(calls, request(), keys), keys);
            }
            catch (CallException failure)
            {
                keys.Dispose();
                refusal = refusal is null || Weight(failure) > Weight(refusal) ? failure : refusal;
            }
        }

        throw refusal!;
    }

    /// <summary>Says why there are no keys, as a sentence.</summary>
    public static string Explain(CallException refusal) => refusal.Code switch
    {
        StatusCode.Unimplemented => "This endpoint cannot read an archive, because it is etcd, an older Tenet or a gRPC proxy",
        StatusCode.FailedPrecondition => "The member has no archive (--backup-url)",
        StatusCode.OutOfRange or StatusCode.Aborted or StatusCode.ResourceExhausted => $"The archive did not help: {PrintedText.Sentence(refusal.Message)}",
        _ => $"The archive could not be read: {CallErrors.Text(refusal)}",
    };

    /// <summary>True if the archive may well have the keys, and only this attempt has failed.</summary>
    public static bool MayPass(CallException refusal) => refusal.Code is StatusCode.Aborted or StatusCode.ResourceExhausted or StatusCode.Unavailable or StatusCode.DeadlineExceeded;

    private static int Weight(CallException refusal) => refusal.Code switch
    {
        StatusCode.Unimplemented => 0,
        StatusCode.FailedPrecondition => 1,
        StatusCode.Unavailable or StatusCode.DeadlineExceeded => 2,
        _ => 3,
    };

    private async Task<long> ReceiveAsync(ICallInvoker calls, ArchivedRangeRequest request, ChangeSpool keys)
    {
        using ProgressLine progress = new(session.Console);

        // A restore may take any time, but a member says at once that it has begun.
        using CancellationTokenSource silence = CancellationTokenSource.CreateLinkedTokenSource(session.Cancellation);
        silence.CancelAfter(session.Bounded.Timeout!.Value);
        try
        {
            await foreach (ArchivedRangeResponse response in calls.ServerStreamAsync(HistoryMethods.ArchivedRange, request, CallOptions.None, silence.Token))
            {
                silence.CancelAfter(Timeout.InfiniteTimeSpan);
                if (response.Header.ClusterId != clusterId)
                    throw new CommandException(ExitCode.Error, $"the endpoints belong to two clusters, {HexId.Text(clusterId)} and {HexId.Text(response.Header.ClusterId)}. Name the members of one");
                foreach (KeyValue pair in response.Kvs)
                    keys.Add(new Change(null, pair));
                if (response.IsComplete)
                    return response.Revision;
                progress.Show($"Reading the archive: {(response.Progress.Length > 0 ? PrintedText.Sentence(response.Progress) : PlanReports.Keys(keys.Count))}");
            }
        }
        catch (OperationCanceledException) when (!session.Cancellation.IsCancellationRequested)
        {
            throw new CallException(StatusCode.DeadlineExceeded, CallErrors.DeadlineExceeded);
        }

        throw new CallException(StatusCode.Unavailable, "the member ended the call before the last key");
    }
}
