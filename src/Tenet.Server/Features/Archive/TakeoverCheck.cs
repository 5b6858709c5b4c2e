using Tenet.Archive;
using Tenet.Foundation.Guests;
using Tenet.Foundation.Logging;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Requests;

namespace Tenet.Server.Features.Archive;

/// <summary>
/// Tries whether this member could continue the archive. It opens the writer's last objects, because addresses prove nothing: one path can be a directory of
/// each machine, and two paths can be one directory. Any thread.
/// </summary>
[System.Diagnostics.CodeAnalysis.SuppressMessage("Design", "CA1001", Justification = "The semaphore has no wait handle, and a thread may outlive the member.")]
internal sealed class TakeoverCheck(ArchiveContext archive)
{
    private const int ObjectsMax = 8;

    /// <summary>Less than tenetctl and the console wait for an answer.</summary>
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(3);

    /// <summary>Enough for a store's own attempts to end, so that the answer has their cause.</summary>
    private static readonly TimeSpan WriteTimeout = TimeSpan.FromSeconds(45);

    // A store may never return. Then it keeps one thread, and no more.
    private readonly SemaphoreSlim _turn = new(1);

    private string Place => archive.Objects.Store.Place;

    /// <summary>The objects that others must find if this member is the writer.</summary>
    public IEnumerable<string> LastObjects(ArchiveFacts facts)
    {
        if (facts.Copy is { } copy)
            yield return new ObjectName(archive.Cluster, ObjectKind.Base, copy.Index, copy).ToString();
        if (facts.Tail is { } tail)
            yield return tail.Object.ToString();
    }

    /// <summary>Says what is in the way, and what to do; null if nothing is.</summary>
    public async Task<string?> FindObstacleAsync(BackupCheck check, CancellationToken cancellation)
    {
        if (LackOfKeys(check.KeyIds) is { } lack)
            return lack;
        ObjectName[] names = [.. check.Objects.Take(ObjectsMax).Select(ObjectName.Parse).OfType<ObjectName>().Where(name => name.Cluster == archive.Cluster)];
        if (names.Length < check.Objects.Count)
            return "the check names objects that it does not know as this cluster's. Run the same release on all members";
        TimeSpan timeout = check.Writes ? WriteTimeout : ProbeTimeout;
        using Deadline deadline = new(archive.Member.Clock, timeout, cancellation, archive.Member.StoppingToken);
        try
        {
            await _turn.WaitAsync(deadline.Token);
            return await StartProbe(names, check.Writes, deadline.Token).WaitAsync(deadline.Token) ?? (check.Writes ? OwnFailure() : null);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return archive.Member.StoppingToken.IsCancellationRequested
                ? throw deadline.Refusal.ToException()
                : $"{Place} has not answered it within {GoDuration.Format(timeout)}. Check its network and mounts";
        }
    }

    private string? LackOfKeys(IEnumerable<string> used)
    {
        ArchiveKeys keys = archive.Objects.Keys;
        if (used.Distinct().Where(id => !keys.Has(id)).ToArray() is not [_, ..] lacking)
            return null;
        string cause = keys.CurrentId is null ? "it has no --backup-key-file" : $"its --backup-key-file lacks the key {string.Join(" and the key ", lacking)}";
        return $"{cause}, so it cannot read what other members encrypt. Give all members one file with all their keys, and restart them";
    }

    private string? OwnFailure() => archive.Status.Troubles
        .Where(static trouble => trouble.Kind == ArchiveTrouble.Write || trouble.Kind == ArchiveTrouble.Copy || trouble.Kind == ArchiveTrouble.Rival)
        .Select(static trouble => $"{trouble.Kind.Begins}: {trouble.Cause}")
        .FirstOrDefault();

    private Task<string?> StartProbe(ObjectName[] names, bool writes, CancellationToken cancellation)
    {
        TaskCompletionSource<string?> result = new(TaskCreationOptions.RunContinuationsAsynchronously);
        try
        {
            Guard.Start("tenet archive check", () => result.SetResult(Probe(names, writes, cancellation)), failure => Fail(result, failure));
            return result.Task;
        }
        catch
        {
            _turn.Release();
            throw;
        }
    }

    private void Fail(TaskCompletionSource<string?> result, Exception failure) => _ = failure is OperationCanceledException
        ? result.TrySetCanceled()
        : result.TrySetResult($"it cannot use {Place} ({failure.Message}). Check its --backup-url, keys, credentials and permissions");

    /// <summary>The name is the same each time, because a bucket may forbid deletions.</summary>
    private void TryWriting(CancellationToken cancellation)
    {
        if (archive.Objects.Store is DirectoryStore directory)
        {
            directory.ProbeWrite("./", archive.Member.MemberId);
            return;
        }

        string name = $"probe-{archive.Member.MemberId:x}";
        archive.Objects.Store.Write(name, static content => content.Write("Tenet can write here.\n"u8), cancellation);
        try
        {
            archive.Objects.Store.Delete(name, cancellation);
        }
        catch (IOException)
        {
            // The backup works without deletions.
        }
    }

    private string? Probe(ObjectName[] names, bool writes, CancellationToken cancellation)
    {
        try
        {
            // A bucket has separate permissions for listing and for reading.
            archive.Objects.Store.List($"{archive.Cluster}/base/", cancellation);
            if (writes)
                TryWriting(cancellation);
            foreach (ObjectName name in names)
            {
                archive.Objects.Open(name, cancellation).Dispose();
                (archive.Objects.Store as DirectoryStore)?.ProbeWrite(name.ToString(), archive.Member.MemberId);
            }

            return null;
        }
        catch (UnreadableObjectException failure) when (failure.InnerException is FileNotFoundException or DirectoryNotFoundException)
        {
            return $"it does not find the writer's last objects in {Place}. Give all members the same --backup-url. A directory must be shared by their machines. "
                + "Nothing else may delete there";
        }
        finally
        {
            _turn.Release();
        }
    }
}
