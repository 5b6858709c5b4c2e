using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Tenet.Archive;
using Tenet.Foundation.Files;
using Tenet.Foundation.Guests;
using Tenet.Foundation.Logging;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Messages;
using Tenet.State.Mvcc;

namespace Tenet.Server.Features.Archive;

/// <summary>Lets callers read past states and changes from the archive, one at a time. Each restore has its own thread, because a store may never return.</summary>
[System.Diagnostics.CodeAnalysis.SuppressMessage("Design", "CA1001", Justification = "The semaphore has no wait handle, and a thread may outlive the member.")]
internal sealed class PastReads(ArchiveContext archive, IEngineView state, IFileSystem files, ProofResources resources)
{
    public static readonly TimeSpan ProgressInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>A caller that reads nothing for so long loses its turn.</summary>
    private static readonly TimeSpan StallMax = TimeSpan.FromMinutes(1);

    private readonly SemaphoreSlim _turn = new(1);

    /// <summary>Gets progress, then the keys, and last a response that says that they are complete.</summary>
    /// <param name="target">A revision or a time.</param>
    /// <param name="timeline">The cluster whose revision is meant; null for this one.</param>
    /// <param name="liveRevision">The current revision of the cluster.</param>
    /// <param name="range">The keys; null to name the state without restoring it.</param>
    /// <param name="cancellation">Ends the reading. The restore then ends by itself, and removes its files.</param>
    /// <exception cref="IOException">As <see cref="PastRestore.Run"/>.</exception>
    public async IAsyncEnumerable<ArchivedRangeResponse> ReadAsync(
        ArchiveTarget target, string? timeline, long liveRevision, RangeRequest? range, [EnumeratorCancellation] CancellationToken cancellation)
    {
        // Progress is repeated until the work's thread ends, so that thread cannot send the last response.
        ArchivedRangeResponse? last = null;
        await foreach (ArchivedRangeResponse response in InTurnAsync(static text => new ArchivedRangeResponse { Progress = text }, Read, cancellation))
            yield return response;
        yield return last!;

        void Read(PastRestore restore, Action<ArchivedRangeResponse> send, CancellationToken ended)
        {
            TimeSpan began = archive.Member.Now;
            PastSearch search = new(archive, state, target, liveRevision, ended) { Timeline = timeline };
            ArchivePoint point = range is null ? restore.Locate(search) : restore.Run(search, _ => new PastKeyReader(range, restore.Pace, send));
            long time = target.Time is { } asked ? UnixNanos.Of(asked) : 0;
            last = new ArchivedRangeResponse { Revision = point.Revision, IsComplete = true, Timeline = search.Writer, Entry = point.Index, UnixNanos = time };
            if (range is not null)
                LogRead("read a past state from the archive for a client", point.Revision, began);
        }
    }

    /// <summary>Gets progress, while a scan is put at the last copy of the database before a revision.</summary>
    /// <exception cref="IOException">As <see cref="PastChanges.SkipToCopy"/>.</exception>
    public IAsyncEnumerable<ChangesResponse> SkipToCopyAsync(ChangeScan scan, long revision, CancellationToken cancellation) =>
        InTurnAsync(ProgressOfChanges, (restore, _, ended) => new PastChanges(archive, state, restore, scan, ended).SkipToCopy(revision), cancellation);

    /// <summary>Gets progress, and the changes from a scan's position up to a revision. The caller may use the scan again only after the last of them.</summary>
    /// <param name="scan">The keys, and the position.</param>
    /// <param name="until">The last revision.</param>
    /// <param name="skipsToArchive">True to leave out the changes before the archive begins, instead of refusing.</param>
    /// <param name="cancellation">Ends the reading.</param>
    /// <exception cref="IOException">As <see cref="PastRestore.Run"/>.</exception>
    public IAsyncEnumerable<ChangesResponse> ReadChangesAsync(ChangeScan scan, long until, bool skipsToArchive, CancellationToken cancellation)
    {
        return InTurnAsync(ProgressOfChanges, Read, cancellation);

        void Read(PastRestore restore, Action<ChangesResponse> send, CancellationToken ended)
        {
            TimeSpan began = archive.Member.Now;
            PastChanges changes = new(archive, state, restore, scan, ended);
            if (skipsToArchive)
                changes.SkipToArchive(until);
            if (scan.Reached >= until)
                return;
            changes.Send(until, send);
            LogRead("read past changes from the archive for a client", until, began);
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

    private static ChangesResponse ProgressOfChanges(string text) => new() { Progress = text };

    private static void Send<T>(ChannelWriter<T> responses, T response, CancellationToken cancellation)
    {
        if (!responses.WriteAsync(response, cancellation).AsTask().Wait(StallMax, cancellation))
            throw new PastLackException("the caller has stopped reading");
    }

    /// <summary>Gets the responses of work on its own thread. The last progress is repeated while the work is silent.</summary>
    private async IAsyncEnumerable<T> InTurnAsync<T>(
        Func<string, T> progress, Action<PastRestore, Action<T>, CancellationToken> work, [EnumeratorCancellation] CancellationToken cancellation)
    {
        const string Waiting = "waiting until the member has served another caller";
        string doing = "looking for the state";
        yield return progress(_turn.CurrentCount == 0 ? Waiting : doing);
        using CancellationTokenSource end = CancellationTokenSource.CreateLinkedTokenSource(cancellation, archive.Member.StoppingToken);
        CancellationToken ended = end.Token;
        Channel<T> responses = Channel.CreateBounded<T>(1);
        PastRestore restore = new(archive, files, resources, text => Send(responses.Writer, progress(doing = text), ended), ended);
        while (!await _turn.WaitAsync(ProgressInterval, ended))
            yield return progress(Waiting);
        try
        {
            Start(() => Run(() => work(restore, response => Send(responses.Writer, response, ended), ended), responses.Writer));
            while (await AwaitResponseAsync(responses.Reader, ended))
                yield return responses.Reader.TryRead(out T? response) ? response : progress(doing);
        }
        finally
        {
            await end.CancelAsync();
        }
    }

    /// <summary>Waits for a response, but not longer than <see cref="ProgressInterval"/>.</summary>
    /// <returns>False after the last one.</returns>
    private static async Task<bool> AwaitResponseAsync<T>(ChannelReader<T> responses, CancellationToken cancellation)
    {
        using CancellationTokenSource silence = new(ProgressInterval);
        using CancellationTokenSource either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, silence.Token);
        try
        {
            return await responses.WaitToReadAsync(either.Token);
        }
        catch (OperationCanceledException) when (silence.IsCancellationRequested && !cancellation.IsCancellationRequested)
        {
            return true;
        }
    }

    private void LogRead(string message, long revision, TimeSpan began) =>
        archive.Member.Log.Info(message, archive.Field, new LogField("revision", revision), new LogField("took", archive.Member.Now - began));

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

    private void Run<T>(Action work, ChannelWriter<T> responses)
    {
        try
        {
            work();
            responses.Complete();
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
