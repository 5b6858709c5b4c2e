using Google.Protobuf;
using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Metrics;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Raft;
using Tenet.Server;
using Tenet.Server.Features.Journal;
using Tenet.Server.Messages;
using Tenet.Server.Requests;
using Tenet.Server.Telemetry;
using Tenet.State.Apply;

namespace Tenet.Bench;

/// <summary>
/// The CPU time of recording a put's entry, time and author, with the writing of the file. Two runs of a whole member differ by more than that, so the
/// member's code for it runs alone in this process.
/// </summary>
internal static class RecordingCost
{
    private const int Rounds = 15;
    private const int EntriesPerRound = 1_000_000;
    private const int EntriesPerSave = 100_000;
    private const int Authors = 16;

    public static IEnumerable<(string Author, double Nanoseconds)> Measure(string directory)
    {
        yield return ("a client without a name", Median(directory, static _ => Put.Of(user: "", noted: default)));
        yield return ($"one of {Authors} users", Median(directory, static name => Put.Of(name, noted: default)));
        yield return ($"one of {Authors} certificates", Median(directory, static name => Put.Of(user: "", EntryAuthor.Client(name))));
    }

    private static double Median(string directory, Func<string, Put> putOf)
    {
        MemberOptions options = new() { Name = "bench", DataDirectory = directory };
        LocalMember member = new(options, TimeProvider.System, NoLog.Instance, new MemberMetrics(new MetricRegistry()), memberId: default, clusterId: 0, CancellationToken.None);
        EntryRecorder recorder = new RevisionTimes(member, new EngineState(), OsFileSystem.Instance, revision: 1).Entries;
        Put[] puts = [.. Enumerable.Range(0, Authors).Select(number => putOf($"kube-apiserver-{number}"))];
        return Enumerable.Range(0, Rounds).Select(_ => Round(recorder, puts)).Order().ElementAt(Rounds / 2);
    }

    private static double Round(EntryRecorder recorder, Put[] puts)
    {
        TimeSpan before = ProcessorClock.Read(Environment.ProcessId);
        for (int i = 1; i <= EntriesPerRound; i++)
        {
            Record(recorder, puts[i % Authors], recorder.Begun + 1);
            if (i % EntriesPerSave == 0)
                recorder.Save(syncs: true);
        }

        return (ProcessorClock.Read(Environment.ProcessId) - before).TotalNanoseconds / EntriesPerRound;
    }

    private static void Record(EntryRecorder recorder, Put put, ulong index)
    {
        AuthorNote.Write(put.Data.AsSpan(^AuthorNote.SizeOf(put.Noted)), put.Noted);
        recorder.Begin(index, (long)index);
        recorder.Applied(new Entry(2, index, EntryType.Normal, put.Data), put.Request, index, (long)index + 1, now: 0);
    }

    private sealed record Put(InternalRaftRequest Request, byte[] Data, EntryAuthor Noted)
    {
        public static Put Of(string user, EntryAuthor noted)
        {
            PutRequest put = new() { Key = ByteString.CopyFromUtf8(Requests.Key(0)), Value = ByteString.CopyFrom(Requests.RandomValue(0).Span) };
            InternalRaftRequest request = new() { Put = put, Header = new RequestHeader { ID = 1, Username = user } };
            return new Put(request, Admission.Encode(request, int.MaxValue, noted).ToArray(), noted);
        }
    }
}
