using Google.Protobuf.Collections;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Apply;
using Tenet.Server.Features.Archive;
using Tenet.Server.Messages;
using Tenet.Server.Requests;
using Tenet.State.Auth;
using Tenet.State.Mvcc;

namespace Tenet.Server.Features.Journal;

/// <summary>Sends the changes of one call. It reads live history where it can, and the archive where a compaction has passed its position.</summary>
internal sealed class ChangesCall(
    LocalMember member, MemberData data, RevisionTimes? recorded, MemberRequests requests, ArchiveRelay archive, IResponseWriter<ChangesResponse> responses, CallContext context)
{
    private TimeSpan? _sentAt;

    public required AuthIdentity Who { get; init; }

    public required ChangeScan Scan { get; init; }

    /// <summary>The last revision.</summary>
    public required long Until { get; init; }

    /// <summary>Sends all responses but the last.</summary>
    /// <returns>The revision after which all changes were sent.</returns>
    public async Task<long> RunAsync(long after, bool isLiveOnly)
    {
        long first = await BeginAsync(after, isLiveOnly);
        while (Scan.Reached < Until)
        {
            if (isLiveOnly)
                throw LimitErrors.RevisionLost.ToException();
            await ReadArchiveAsync();
            using PinnedView view = data.Store.Pin(Scan.Reached);
            await ReadLiveAsync(view);
        }

        return first;
    }

    public async Task SendAsync(ChangesResponse response)
    {
        response.Header = requests.Headers.New();
        Describe(response.Revisions);

        // One large value can exceed what is reserved for a page.
        long excess = 2L * Math.Max(0, response.Revisions.LastOrDefault()?.Events[^1].CalculateSize() - ChangeScan.PageBytesMax ?? 0);
        context.Account.Charge(excess);
        await responses.WriteAsync(response, context.Cancellation);
        context.Account.Charge(-excess);
        _sentAt = member.Now;
    }

    /// <summary>Chooses where the changes begin, and reads on from there if that is in live history.</summary>
    private async Task<long> BeginAsync(long after, bool isLiveOnly)
    {
        using (PinnedView view = data.Store.Pin(Math.Max(1, after)))
        {
            long first = Math.Min(Until, after == 0 || isLiveOnly ? view.Revision : after);
            bool beginsAtCopy = after == 0 && !isLiveOnly && first == Until && Until > 1;
            if (!beginsAtCopy)
            {
                Scan.SkipTo(first);
                await ReadLiveAsync(view);
                return first;
            }
        }

        await archive.SendAsync(archive.Past.SkipToCopyAsync(Scan, Until, context.Cancellation), SendAsync, Who, context);
        return Scan.Reached;
    }

    private Task ReadArchiveAsync()
    {
        long until = Math.Min(Until, data.Store.CompactRevision);
        return archive.SendAsync(archive.Past.ReadChangesAsync(Scan, until, context.Cancellation), SendAsync, Who, context);
    }

    /// <summary>Reads until the end, or until a compaction takes the view away.</summary>
    private async Task ReadLiveAsync(PinnedView view)
    {
        bool isReadable = view.Revision <= Scan.Reached;
        while (isReadable && Scan.Reached < Until)
        {
            if (Scan.IsPageFull || !(member.Now - _sentAt < PastReads.ProgressInterval))
                await SendPageAsync();
            isReadable = await requests.LongReads.RunAsync(() => TryStep(view), context.Account, context.Cancellation);
        }

        if (Scan.PageBytes > 0)
            await SendPageAsync();
    }

    private bool TryStep(PinnedView view)
    {
        if (member.StoppingToken.IsCancellationRequested)
            throw EtcdErrors.Stopped.ToException();
        try
        {
            Scan.Step(data.Store, view, Until);
            return true;
        }
        catch (ViewRevokedException)
        {
            return false;
        }
    }

    private Task SendPageAsync() => SendAsync(new ChangesResponse { Revisions = { Scan.TakePage() }, Progress = $"searching, at revision {Scan.Reached} of {Until}" });

    /// <summary>What the member has recorded itself replaces what the archive says.</summary>
    private void Describe(RepeatedField<RevisionChanges> page)
    {
        RevisionFacts[] facts = recorded?.FactsOf([.. page.Select(static each => each.Revision)]) ?? new RevisionFacts[page.Count];
        foreach ((RevisionChanges changes, RevisionFacts own) in page.Zip(facts))
        {
            if (own.UnixNanos != 0)
                changes.UnixNanos = own.UnixNanos;
            if (own.Author.IsKnown || changes.Author is null)
                changes.Author = own.Author.ToMessage();
        }
    }
}
