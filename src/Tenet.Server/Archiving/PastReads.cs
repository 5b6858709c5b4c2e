using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Tenet.Archive;
using Tenet.Foundation.Files;
using Tenet.Foundation.Guests;
using Tenet.Foundation.Logging;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Messages;

namespace Tenet.Server.Archiving;

/// <summary>Lets callers read past states from the archive, one at a time. Each restore has its own thread, because a store may never return.</summary>
[System.Diagnostics.CodeAnalysis.SuppressMessage("Design", "CA1001", Justification = "The semaphore has no wait handle, and a thread may outlive the member.")]
internal sealed class PastReads(ArchiveContext archive, EngineState state, IFileSystem files, ProofResources resources)
{
    /// <summary>A caller that reads nothing for so long loses its turn.</summary>
    private static readonly TimeSpan StallMax = TimeSpan.FromMinutes(1);

    private readonly SemaphoreSlim _turn = new(1);

    /// <summary>Gets progress, then the keys, and last a response that says that they are complete.</summary>
    /// <param name="target">A revision or a time.</param>
    /// <param name="liveRevision">The current revision of the cluster.</param>
    /// <param name="range">The keys.</param>
    /// <param name="cancellation">Ends the reading. The restore then ends by itself, and removes its files.</param>
    /// <exception cref="IOException">As <see cref="PastRestore.Run"/>.</exception>
    public async IAsyncEnumerable<ArchivedRangeResponse> ReadAsync(ArchiveTarget target, long liveRevision, RangeRequest range, [EnumeratorCancellation] CancellationToken cancellation)
    {
        yield return new ArchivedRangeResponse { Progress = _turn.CurrentCount == 0 ? "waiting until the member has served another caller" : "looking for the state" };
        using CancellationTokenSource end = CancellationTokenSource.CreateLinkedTokenSource(cancellation, archive.Member.StoppingToken);
        CancellationToken ended = end.Token;
        Channel<ArchivedRangeResponse> responses = Channel.CreateBounded<ArchivedRangeResponse>(1);
        await _turn.WaitAsync(ended);
        try
        {
            Start(() => Restore(new PastSearch(archive, state, target, liveRevision, ended), range, responses.Writer, ended));
            await foreach (ArchivedRangeResponse response in responses.Reader.ReadAllAsync(ended))
                yield return response;
        }
        finally
        {
            await end.CancelAsync();
        }
    }

    /// <summary>Deletes what a crash has left of a restore. One that is running has done so itself.</summary>
    public void Tidy()
    {
        if (!_turn.Wait(0))
            return;
        try
        {
            resources.Remove();
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Waits until a restore has noticed that the member stops.</summary>
    public void Close(TimeSpan waitMax)
    {
        if (_turn.Wait(waitMax))
            _turn.Release();
    }

    private static void Send(ChannelWriter<ArchivedRangeResponse> responses, ArchivedRangeResponse response, CancellationToken cancellation)
    {
        if (!responses.WriteAsync(response, cancellation).AsTask().Wait(StallMax, cancellation))
            throw new PastLackException("the caller has stopped reading");
    }

    private void Start(Action restore)
    {
        try
        {
            Guard.Start("tenet archive read", restore, failure => archive.Member.Log.Error("failed to read a past state from the archive", new LogField("error", failure)));
        }
        catch
        {
            _turn.Release();
            throw;
        }
    }

    private void Restore(PastSearch search, RangeRequest range, ChannelWriter<ArchivedRangeResponse> responses, CancellationToken cancellation)
    {
        try
        {
            TimeSpan began = archive.Member.Now;
            long revision = new PastRestore(archive, files, resources, response => Send(responses, response, cancellation), cancellation).Run(search, range);
            Send(responses, new ArchivedRangeResponse { Revision = revision, IsComplete = true }, cancellation);
            responses.Complete();
            archive.Member.Log.Info("read a past state from the archive for a client", archive.Field, new LogField("revision", revision), new LogField("took", archive.Member.Now - began));
        }
        catch (Exception failure) when (ArchiveTrouble.IsSurvivable(failure))
        {
            responses.TryComplete(failure);
        }
        finally
        {
            _turn.Release();
        }
    }
}
