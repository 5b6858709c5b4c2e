using Tenet.Archive;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Requests;

namespace Tenet.Server.Features.Archive;

/// <summary>tenetpb.Backup: the state of the archive, and a copy on demand.</summary>
internal sealed class BackupService(MemberOptions options, TimeProvider clock, MemberRequests requests, MemberArchive? archive)
{
    public async ValueTask<BackupStatusResponse> Status(BackupStatusRequest request, CallContext context)
    {
        BackupStatusResponse response = OwnStatus();
        if (request.Check is not { } check)
            return response;
        response.Obstacle = archive is null ? "it has no --backup-url. Give all members the same one" : await archive.Takeover.FindObstacleAsync(check, context.Cancellation) ?? "";
        response.IsChecked = true;
        return response;
    }

    public async ValueTask<BackupCopyResponse> Copy(BackupCopyRequest request, CallContext context)
    {
        if (archive is not { Status.Facts.IsWriter: true })
            throw ArchiveErrors.NotArchiveWriter.ToException();
        try
        {
            Task<ArchivedCopy> copying = archive.CopyAsync();
            await requests.WaitAsync(copying, context);
            ArchivedCopy copy = await copying;
            return new BackupCopyResponse { Header = requests.Headers.New(), Copy = PointOf(copy.Point), Bytes = copy.Bytes };
        }
        catch (Exception failure) when (failure is not (RefusalException or OperationCanceledException or OutOfMemoryException))
        {
            EtcdError refusal = archive.Status.Facts.IsWriter ? ArchiveErrors.CopyFailed(failure.Message) : ArchiveErrors.WriterChanged(failure.Message);
            throw refusal.ToException();
        }
    }

    public BackupStatusResponse OwnStatus()
    {
        BackupStatusResponse response = new() { Header = requests.Headers.New(), NowUnixNanos = UnixNanos.Of(clock.GetUtcNow()) };
        if (archive is null)
            return response;
        ArchiveFacts facts = archive.Status.Facts;
        response.Place = archive.Objects.Store.Place;
        response.KeyId = archive.Objects.Keys.CurrentId ?? "";
        response.IsWriter = facts.IsWriter;
        if (!facts.IsWriter)
            return response;
        response.Oldest = PointOf(facts.Oldest);

        // A first copy that was made after the last write began has the state of its own time.
        if (facts is { Archived: { } archived, CompleteAt: { } time, Oldest: { } oldest })
            response.Archived = PointOf(archived with { Time = oldest.Time > time ? oldest.Time : time });
        response.Copy = PointOf(facts.Copy);
        response.Proof = PointOf(facts.Proof);
        response.IsProving = facts.IsProving;
        response.LastObjects.AddRange(archive.Takeover.LastObjects(facts));
        response.Problems.AddRange(archive.Status.Troubles.Select(static trouble => $"{trouble.Kind.Begins}: {trouble.Cause}"));
        if (response.Problems.Count == 0)
            response.Problems.AddRange(ArchiveRules.Doubts(facts, options, clock.GetUtcNow()).Take(1).Select(static doubt => doubt.Problem));
        return response;
    }

    private static BackupPoint? PointOf(ArchivePoint? point) => point is { } known ? new BackupPoint { Revision = known.Revision, UnixNanos = UnixNanos.Of(known.Time) } : null;
}
