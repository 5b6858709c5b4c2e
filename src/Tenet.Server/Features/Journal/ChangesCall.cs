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
    LocalMember member, MemberData data, MemberRequests requests, ArchiveRelay archive, IResponseWriter<ChangesResponse> responses, CallContext context)
{
    private TimeSpan? _sentAt;

    public required AuthIdentity Who { get; init; }

    /// <summary>True if the caller was root when the call began.</summary>
    public required bool IsRoot { get; init; }

    public required ChangeScan Scan { get; init; }

    /// <summary>Null if the member keeps no times.</summary>
    public required ChangeStamps? Stamps { get; init; }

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
        foreach (RevisionChanges each in response.Revisions)
            each.Author ??= new Author();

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

        await archive.SendAsync(archive.CompactedFor(IsRoot).SkipToCopyAsync(Scan, Until, context.Cancellation), SendAsync, Who, context);
        return Scan.Reached;
    }

    private async Task ReadArchiveAsync()
    {
        await (Stamps?.ReleaseArchiveAsync() ?? default);
        long until = Math.Min(Until, data.Store.CompactRevision);
        await archive.SendAsync(archive.CompactedFor(IsRoot).ReadChangesAsync(Scan, until, skipsToArchive: false, context.Cancellation), SendArchivedAsync, Who, context);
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

    private async Task SendPageAsync()
    {
        List<RevisionChanges> page = Scan.TakePage();
        if (Stamps is not null)
            await Stamps.AskArchiveAsync(await Stamps.AskMembersAsync(page), progress => SendAsync(new ChangesResponse { Progress = progress }));
        await SendAsync(new ChangesResponse { Revisions = { page }, Progress = $"searching, at revision {Scan.Reached} of {Until}" });
    }

    private async Task SendArchivedAsync(ChangesResponse response)
    {
        if (Stamps is not null)
            await Stamps.AskMembersAsync(response.Revisions);
        await SendAsync(response);
    }
}
