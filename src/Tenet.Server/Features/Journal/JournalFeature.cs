using Tenet.Protocol.Calls;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Raft;
using Tenet.Server.Features.Archive;
using Tenet.Server.Messages;
using Tenet.Server.Tasks;

namespace Tenet.Server.Features.Journal;

/// <summary>Records when each revision was written and by whom, and lists changes.</summary>
internal static class JournalFeature
{
    /// <returns>Null if the member keeps no times.</returns>
    public static RevisionTimes? AddTo(MemberCore core, RecoveredMember recovered, MemberArchive? archive)
    {
        RevisionTimes? times = core.Environment.KeepsTimes && core.Healing.Database.IsOpen ? Record(core, recovered) : null;
        PeerRecords Peers(TimeSpan timeout) => new(core.Local, core.State, core.Environment, core.Data.Members, timeout);
        OwnRecords? own = times is null ? null : new(core.Local, core.Data, times, core.Requests);
        TimesService moments = new(core.Local, core.Data, own, Peers, core.Requests);
        ChangesService changes = new(core.Local, core.Data, own, Peers, core.Requests, new ArchiveRelay(core.Local, core.Requests, archive));
        core.Hooks.TellPastAsync = own is null ? null : own.TellAsync;
        core.Methods.Unary(Routes.RevisionAt, moments.RevisionAt);
        core.Methods.Unary(Routes.TimesOf, moments.TimesOf);
        core.Methods.Stream(Routes.Changes, changes.Changes);
        return times;
    }

    private static RevisionTimes Record(MemberCore core, RecoveredMember recovered)
    {
        RevisionTimes times = new(core.Local, core.State, core.Environment.Files, core.Data.Store.CurrentRevision);
        times.Entries.Recover(new JournalRecovery(core.Local, recovered.Snapshot, recovered.Entries, core.Data.Store, core.Data.Backend.LastApplied));
        TimesSaver saver = new(core.Local.Log, times, core.Environment.OptionalFiles);
        core.Hooks.Entries = new Recorder(times, saver);
        core.Tasks.Disk.Repeat(new Chore("clock check", static () => Currency.CheckInterval, times.Check) { FirstPause = Currency.CheckInterval });
        core.Tasks.Disk.Repeat(saver.Chore);
        core.Tasks.AtStop.Push(_ => saver.Stop());
        return times;
    }

    private sealed class Recorder(RevisionTimes times, TimesSaver saver) : IEntryRecorder
    {
        public void Begin(ulong index, long revision) => times.Entries.Begin(index, revision);

        public void Applied(in Entry entry, InternalRaftRequest? request, ulong requestId, long revision, long now)
        {
            if (times.Entries.Begun == entry.Index)
                times.Entries.Applied(entry, request, requestId, revision, now);
        }

        public void Replaced(Snapshot snapshot, long revision)
        {
            times.Entries.Installed(snapshot, revision);

            // The apply loop waits for no optional file.
            saver.SaveForSnapshot(new CancellationToken(canceled: true));
        }

        public void Installed(long revision) => times.Installed(revision);

        public void Reached(long revision, ulong term) => times.Applied(revision, term);

        public void BeforeSnapshot(CancellationToken awaited) => saver.SaveForSnapshot(awaited);

        public long SecondOf(long revision) => times.SecondsOf([revision])[0];
    }
}
