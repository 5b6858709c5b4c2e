using Tenet.Archive;
using Tenet.Foundation;
using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Server.Messages;
using Tenet.State.Mvcc;

namespace Tenet.Server.Features.Archive;

/// <summary>Restores from the archive each day, and compares the hash of the result with that of the live data at the same entry.</summary>
internal sealed class ArchiveProof(ArchiveContext archive, Action<string> reportDamage, IFileSystem files, MvccStore live, ProofResources resources)
{
    /// <summary>A little less than a day, so that each daily copy is restored once, with ever more entries after it.</summary>
    private const double IntervalShare = 23.0 / 24;

    private const int HashAttempts = 10;
    private const int StepsPerCheck = 64;

    /// <summary>A compaction cannot end while the live data is hashed.</summary>
    private static readonly TimeSpan LiveRestsMax = TimeSpan.FromSeconds(10);

    private readonly LocalMember _member = archive.Member;
    private readonly ArchiveStatus _status = archive.Status;
    private readonly Backoff _afterFailure = new(archive.Member.Clock, archive.LookInterval, archive.Member.Options.ArchiveCopyInterval / 4) { Forgets = true };
    private bool _isWanted;
    private bool _wasUnreadable;

    /// <summary>Has the next round make a proof, because there has been damage.</summary>
    public void Expedite()
    {
        _isWanted = true;
        _afterFailure.Reset();
    }

    /// <summary>Makes a proof if one is due.</summary>
    /// <returns>The pauses between its steps.</returns>
    public IEnumerable<TimeSpan> Run(ArchiveCatalog catalog)
    {
        bool isRecent = archive.Newest(catalog.Proofs) is { } last && archive.AgeOf(last) < IntervalShare * _member.Options.ArchiveCopyInterval;
        bool isPointless = catalog.Bases.Count == 0 || _status.IsContested || _status.Has(ArchiveTrouble.Write);
        if (isRecent && !_isWanted)
            _status.Clear(ArchiveTrouble.NoProof);
        else if (!isPointless && _afterFailure.IsDue)
            return Prove(catalog.Bases[^1].Last.Index);
        return [];
    }

    /// <summary>Deals with what has ended a proof.</summary>
    public void Failed(Exception failure)
    {
        _isWanted = true;
        _afterFailure.Wait();
        if (failure is ProofPostponedException)
        {
            _status.Report(ArchiveTrouble.NoProof, failure.Message);
            return;
        }

        // A store may fail once. A new copy would not help against a fork, but hide it.
        _status.Report(ArchiveTrouble.Proof, failure.Message);
        bool isUnreadable = failure is UnreadableObjectException;
        if (failure is CorruptionException or UnreadableObjectException { IsLasting: true } or (ArchiveException and not ArchiveForkException) || (isUnreadable && _wasUnreadable))
            _status.Report(ArchiveTrouble.Damage, failure.Message);
        _wasUnreadable = isUnreadable;
    }

    private IEnumerable<TimeSpan> Prove(ulong copyIndex)
    {
        TimeSpan began = _member.Now;
        resources.Prepare();
        _status.Update(static facts => facts with { IsProving = true });
        try
        {
            (ArchivePoint State, HashKvResult Hash)? sample = Sample(copyIndex);
            for (int attempt = 1; sample is null; attempt++)
            {
                yield return attempt < HashAttempts ? archive.Period : throw new ProofPostponedException("each time the live data was hashed, a compaction came in between");
                sample = Sample(copyIndex);
            }

            (ArchivePoint state, HashKvResult hash) = sample.Value;
            foreach (TimeSpan pause in archive.AwaitArchived(state.Index, static cause => new ProofPostponedException(cause)).Concat(Restore(state, hash)))
                yield return pause;
            Record(state with { Time = _member.Clock.GetUtcNow() });
            _member.Log.Info(
                "restored from the archive; the hash equals that of the live data",
                archive.Field,
                new LogField("revision", state.Revision),
                new LogField("hash", hash.Hash),
                new LogField("took", _member.Now - began));
        }
        finally
        {
            _status.Update(static facts => facts with { IsProving = false });
            resources.Remove();
        }
    }

    /// <summary>The latest state and its hash; null if a compaction has changed what the hash covers.</summary>
    private (ArchivePoint State, HashKvResult Hash)? Sample(ulong copyIndex)
    {
        (ArchivePoint state, long compacted) = archive.Marks.Latest;
        if (state.Index < copyIndex)
            return null;
        try
        {
            // For the revision of a compaction the store answers with the hash from before it.
            Outcome<HashKvResult> outcome = live.HashVerified(state.Revision == compacted ? 0 : state.Revision, new Pace(_member, LiveRestsMax).Rest);
            bool isOfState = !outcome.IsRefused && outcome.Response.Revision == state.Revision && Math.Max(0, outcome.Response.CompactRevision) == Math.Max(0, compacted);
            return isOfState ? (state, outcome.Response!) : null;
        }
        catch (CorruptionException damage)
        {
            reportDamage(damage.Message);
            throw new ProofPostponedException("the database of this member is damaged");
        }
    }

    private IEnumerable<TimeSpan> Restore(ArchivePoint state, HashKvResult expected)
    {
        ArchiveCatalog catalog = archive.ReadCatalog(_member.StoppingToken);
        RestoreWay way = catalog.WaysTo(state.Index).FirstOrDefault() ?? throw catalog.Lack(point => point.Index > state.Index);
        Pace pace = new(_member, TimeSpan.MaxValue);
        using ArchiveReplay replay = new(archive.Objects, way, files, isGentle: true) { Runner = pace };
        long steps = 0;
        foreach (ReplayProgress _ in replay.Run(resources.DatabasePath, _member.StoppingToken))
        {
            if (steps++ % StepsPerCheck == 0)
                resources.Check(replay.Data);
            yield return TimeSpan.Zero;
        }

        HashKvResult found = replay.Data!.Store.HashVerified(0, pace.Rest).Response!;
        if (!found.Equals(expected))
            throw new ArchiveException($"the restore of entry {state.Index} has the hash {found.Hash} at revision {found.Revision}; the live data has {expected.Hash} at {expected.Revision}");
    }

    /// <summary>The record is in the archive, so the next writer and <c>tenetutl backup list</c> know of it.</summary>
    private void Record(ArchivePoint state)
    {
        ObjectName name = new(archive.Cluster, ObjectKind.Proof, state.Index, state);
        archive.Objects.WriteClear(name.ToString(), [], _member.StoppingToken);
        (_isWanted, _wasUnreadable) = (false, false);
        _afterFailure.Reset();
        _status.Update(facts => facts with { Proof = name.Last });
        _status.Clear(ArchiveTrouble.Proof);
        _status.Clear(ArchiveTrouble.NoProof);
    }
}
