using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Features.Archive;
using Tenet.State.Auth;
using Tenet.State.Mvcc;

namespace Tenet.Server.Features.Journal;

/// <summary>
/// Gets the times and authors of live changes that no member has recorded, for one call. Only a replay tells which entry has made a revision. So one
/// replay runs beside the call's own scan, from the first revision that is needed.
/// </summary>
/// <param name="archive">The archive.</param>
/// <param name="newScan">Makes a scan of the call's keys, without values.</param>
/// <param name="lastNeeded">Tells the last revision that may be asked for.</param>
/// <param name="who">The caller.</param>
/// <param name="context">The call.</param>
internal sealed class ArchivedRecords(ArchiveRelay archive, Func<ChangeScan> newScan, Func<long> lastNeeded, AuthIdentity who, CallContext context) : IAsyncDisposable
{
    /// <summary>One page is searched, one waits, and the replay fills the next.</summary>
    private const int ReplayBytes = 3 * ChangeScan.PageBytesMax;

    private readonly Queue<RevisionChanges> _read = new();
    private IAsyncEnumerator<ChangesResponse>? _replay;
    private bool _hasEnded;

    /// <summary>Why the archive could not be read; null if it could, or was not needed.</summary>
    public string? Failure { get; private set; }

    /// <param name="revision">It must not fall from call to call.</param>
    /// <param name="report">Gets what the replay is doing, a few times a second.</param>
    /// <returns>Null if the archive does not have it.</returns>
    public async Task<RevisionChanges?> FindAsync(long revision, Func<string, Task> report)
    {
        while (true)
        {
            while (_read.TryPeek(out RevisionChanges? passed) && passed.Revision < revision)
                _read.Dequeue();
            if (_read.TryPeek(out RevisionChanges? next))
                return next.Revision == revision ? next : null;
            if (_hasEnded || await ReadAsync(revision) is not { } response)
                return null;
            foreach (RevisionChanges each in response.Revisions)
                _read.Enqueue(each);
            await report(response.Progress);
        }
    }

    /// <summary>Frees the archive for its next reader, which may be this call. A later search begins a new replay.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _replay, null) is not { } replay)
            return;
        await replay.DisposeAsync();
        context.Account.Charge(-ReplayBytes);
    }

    private async Task<ChangesResponse?> ReadAsync(long revision)
    {
        try
        {
            _replay ??= Begin(revision);
            if (await archive.NextAsync(_replay, who, context))
                return _replay.Current;
        }
        catch (RefusalException refusal)
        {
            Failure = refusal.Message;
        }

        _hasEnded = true;
        return null;
    }

    private IAsyncEnumerator<ChangesResponse> Begin(long revision)
    {
        PastReads past = archive.Past;
        ChangeScan scan = newScan();
        scan.SkipTo(revision - 1);
        context.Account.Charge(ReplayBytes);
        return past.ReadChangesAsync(scan, Math.Max(revision, lastNeeded()), skipsToArchive: true, context.Cancellation).GetAsyncEnumerator();
    }
}
