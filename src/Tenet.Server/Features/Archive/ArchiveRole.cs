using Tenet.Archive;
using Tenet.Foundation.Logging;
using Tenet.Server.Messages;
using Tenet.Server.Peers;
using Tenet.State.Members;

namespace Tenet.Server.Features.Archive;

/// <summary>What a member does for the archive in one turn.</summary>
internal enum ArchiveDuty
{
    /// <summary>It looks how far the archive has come, and writes only what the writer has skipped.</summary>
    Observe,

    /// <summary>It has been the writer, and writes once more. There may be no next one.</summary>
    Finish,

    /// <summary>It writes entries, and keeps the archive up.</summary>
    Write,
}

/// <summary>
/// Who may write, among the members: the leader, or a follower that stands in because the archive does not move. The leader may be etcd, may lack the flag or
/// a key, or may be lost with the majority. Two writers at once do no harm: all members have the same entries.
/// </summary>
internal sealed class ArchiveRole(ArchiveContext archive, IEngineView state, IHealing healing, PeerQuestions questions, MemberStore members)
{
    public const string StandsIn = "the leader does not write to the archive; this member stands in";

    private const int FinishAttempts = 3;

    /// <summary>The first follower waits for so many intervals, and each further one for as many more.</summary>
    private const int PatienceIntervals = 3;

    /// <summary>After the store was away, the leader gets this many times the patience for all that has piled up.</summary>
    private const int BacklogFactor = 10;

    private readonly LocalMember _member = archive.Member;
    private readonly ListingPace _pace = new(archive.Member);
    private readonly GapFiller _gaps = new(archive);
    private long _leaderSince = long.MinValue;
    private int _finishesLeft;
    private ulong? _standsInTerm;
    private ulong _archivedIndex;
    private ulong _askedTerm;
    private Task<(PeerStanding? Answer, Exception? Failure)>? _leaderStanding;
    private long _movedAt = long.MinValue;
    private TimeSpan? _standInAt;
    private TimeSpan _backlogUntil = TimeSpan.MinValue;

    /// <summary>The last entry that this member knows to be in the archive. Any thread.</summary>
    public ulong ArchivedIndex => Volatile.Read(ref _archivedIndex);

    public ArchiveDuty NextDuty()
    {
        if (_standsInTerm != state.Term || state.IsLeader)
            _standsInTerm = null;
        if (!healing.Serves)
            return ArchiveDuty.Observe;

        // The lead may have come and gone since the last turn.
        bool isWriter = state.IsLeader || _standsInTerm is not null;
        if (isWriter || state.LeaderSince != _leaderSince)
            _finishesLeft = FinishAttempts;
        _leaderSince = state.LeaderSince;
        if (isWriter)
            return ArchiveDuty.Write;
        if (_finishesLeft == 0)
            return ArchiveDuty.Observe;
        _finishesLeft--;
        return ArchiveDuty.Finish;
    }

    /// <summary>This member has found or written the archive's end.</summary>
    public void Archived(ulong index)
    {
        _standInAt = null;
        Advance(index);
    }

    /// <summary>The last write after the loss of the lead has succeeded, or was not needed.</summary>
    public void Finished() => _finishesLeft = 0;

    /// <summary>Another member writes, so a follower need not.</summary>
    public void StepBack()
    {
        if (_standsInTerm is null)
            return;
        _member.Log.Info("another member writes to the archive; this member no longer stands in", archive.Field);
        (_standsInTerm, _standInAt, _finishesLeft) = (null, null, 0);
    }

    /// <summary>Looks whether the archive gets what this member has applied, and stands in if it has not moved for a while.</summary>
    /// <exception cref="IOException">The store does not answer.</exception>
    public void Observe(CancellationToken cancellation)
    {
        ulong applied = archive.Marks.Latest.Point.Index;
        if (applied <= _archivedIndex)
        {
            if (applied > 0 && IsLeftToEtcd())
                StandIn();
            return;
        }

        if (_pace.IsResting)
            return;
        bool isDue = _member.Now >= _standInAt && _member.Now >= _backlogUntil;
        string prefix = isDue ? ObjectName.PrefixOfEntries(archive.Cluster, 0, ulong.MaxValue) : ObjectName.PrefixOfEntries(archive.Cluster, _archivedIndex + 1, applied);
        ArchiveCatalog found = ListNew(prefix, cancellation);
        if (!found.IsEmpty)
        {
            if (!healing.Serves || _gaps.Fill(_archivedIndex, found, cancellation))
                Advance(found.End.Index);
            (_standInAt, _movedAt) = (null, _member.Clock.GetTimestamp());
        }
        else if (isDue && healing.Serves)
        {
            StandIn();
        }
        else
        {
            _standInAt ??= _member.Now + Patience();
        }
    }

    private void StandIn()
    {
        _member.Log.Warn(StandsIn, archive.Field, new LogField("leader", state.Lead));
        (_standsInTerm, _standInAt, _askedTerm, _leaderStanding) = (state.Term, null, state.Term, null);
    }

    /// <summary>
    /// An idle cluster needs its copies and proofs too, and the archive does not show whether anybody makes them. So a follower asks the leader once in a term
    /// what it is, unless the archive has moved long after the election.
    /// </summary>
    private bool IsLeftToEtcd()
    {
        TimeProvider clock = _member.Clock;
        if (_askedTerm == state.Term)
            return healing.Serves && _leaderStanding is { IsCompletedSuccessfully: true } asked && asked.GetAwaiter().GetResult().Answer?.Kind == PeerKind.Etcd;
        if (members.Current.Find(state.Lead) is not { } leader || clock.GetElapsedTime(state.LeaderKnownSince) < Patience())
            return false;
        bool hasWriter = _movedAt > state.LeaderKnownSince && clock.GetElapsedTime(state.LeaderKnownSince, _movedAt) > PatienceIntervals * _member.Options.ArchiveInterval;
        _askedTerm = state.Term;
        _leaderStanding = hasWriter ? null : questions.FirstAsync(
            leader.PeerUrls, _member.Options.RequestTimeout, static (client, url, token) => client.GetStandingAsync(url, asker: null, token), failed: null, _member.StoppingToken);
        return false;
    }

    private ArchiveCatalog ListNew(string prefix, CancellationToken cancellation)
    {
        try
        {
            return _pace.Run(() => new ArchiveCatalog(archive.Cluster, archive.Objects.List(prefix, cancellation).Where(name => name.Last.Index > _archivedIndex)));
        }
        catch
        {
            _backlogUntil = _member.Now + BacklogFactor * Patience();
            throw;
        }
    }

    private void Advance(ulong index)
    {
        Volatile.Write(ref _archivedIndex, index);
        archive.Marks.Archived(index);
    }

    private TimeSpan Patience()
    {
        int rank = members.Current.Members.Count(other => other.Id < _member.MemberId && other.Id != state.Lead);
        return (1 + rank) * PatienceIntervals * TimeSpan.FromTicks(Math.Max(_member.Options.ArchiveInterval.Ticks, _member.Options.ElectionTimeout.Ticks));
    }
}
