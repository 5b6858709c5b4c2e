using Tenet.Foundation;
using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Raft;
using Tenet.Raft.Wire;
using Tenet.Server.Messages;
using Tenet.Server.Requests;
using Tenet.Wal.Reading;

namespace Tenet.Server.Features.Repair;

/// <summary>
/// Sends a follower entries from the log files, in place of a snapshot that a leader with a damaged database cannot send. The files reach back much
/// further than Raft's log in memory.
/// </summary>
/// <remarks>The appends are ordinary ones of the leader's term, and hold only applied entries. Raft gets the answers. One append is under way at a time.</remarks>
internal sealed class LogFeed(LocalMember member, IFileSystem files, MemberRequests requests, ConsensusInbox consensus)
{
    private const int AppendBytes = 1 << 20;

    /// <summary>The files are known not to reach back to this entry. Finding that out reads all of them.</summary>
    private ulong _lacking;

    /// <summary>Brings one of the followers that wait for a snapshot as far as that snapshot would.</summary>
    /// <returns>False if none got there.</returns>
    public async Task<bool> TryFeedAsync(RaftStatus raft)
    {
        foreach (PeerStatus follower in raft.Progress.Where(static peer => peer.State == ProgressState.Snapshot))
        {
            try
            {
                if (await TryFeedAsync(follower, raft.HardState.Term))
                    return true;
            }
            catch (IOException failure)
            {
                member.Log.Warn("failed to read the log files for a follower", new LogField("to", new MemberId(follower.Id)), new LogField("error", failure.Message));
            }
        }

        return false;
    }

    private async Task<bool> TryFeedAsync(PeerStatus follower, ulong term)
    {
        // A follower answers this with its commit index. One that has nothing is not fed: the keys of a restored cluster are in no entry.
        AppendEntries probe = new(follower.Id, member.MemberId, term, LogTerm: 0, Index: 0, Entries: [], Commit: 0);
        if (await SendAsync(probe, reaches: 1) is not { } match || match <= _lacking)
            return false;
        ulong last = follower.PendingSnapshot;
        if (match >= last)
            return true;
        if (await ReadAsync(() => EntryRange.Find(files, member.Options.EffectiveWalDirectory, match, last)) is not { } range)
        {
            _lacking = match;
            return false;
        }

        member.Log.Info(
            "sending entries from the log files in place of the damaged database",
            new LogField("to", new MemberId(follower.Id)),
            new LogField("first-index", match + 1),
            new LogField("last-index", last));
        using IEnumerator<AppendEntries> appends = Appends(probe, range.Read().Select(static found => found.Data), last).GetEnumerator();
        while (await ReadAsync(appends.MoveNext))
        {
            if (await SendAsync(appends.Current, appends.Current.Commit) is null)
                return false;
        }

        return true;
    }

    /// <summary>The follower has the first of the records, which only gives the first append its previous term.</summary>
    private static IEnumerable<AppendEntries> Appends(AppendEntries probe, IEnumerable<ReadOnlyMemory<byte>> records, ulong last)
    {
        List<Entry> entries = [];
        long bytes = 0;
        foreach (ReadOnlyMemory<byte> record in records)
        {
            Entry entry = RaftCodec.ReadEntry(record.ToArray());
            entries.Add(entry);
            bytes += record.Length;
            if (bytes < AppendBytes && entry.Index < last)
                continue;
            yield return probe with { LogTerm = entries[0].Term, Index = entries[0].Index, Entries = entries[1..], Commit = entry.Index };
            (entries, bytes) = ([entry], 0);
        }
    }

    /// <returns>The follower's match index; null if it does not reach that index in time, or if the term ends.</returns>
    private async Task<ulong?> SendAsync(AppendEntries append, ulong reaches)
    {
        consensus.Reports.TryPost(new PeerReport.EntriesRead(append));
        long sentAt = member.Clock.GetTimestamp();
        while (member.Clock.GetElapsedTime(sentAt) < member.Options.ElectionTimeout)
        {
            await Task.Delay(member.Options.HeartbeatInterval / 10, member.Clock, member.StoppingToken);
            RaftStatus raft = await requests.Leadership.RaftStatusAsync(member.StoppingToken);
            if (raft.HardState.Term != append.Term || raft.Progress.FirstOrDefault(peer => peer.Id == append.To) is not { } follower)
                return null;
            if (follower.Match >= reaches)
                return follower.Match;
        }

        return null;
    }

    private ValueTask<T> ReadAsync<T>(Func<T> work) => requests.WholeReads.RunAsync(work, account: null, member.StoppingToken);
}
