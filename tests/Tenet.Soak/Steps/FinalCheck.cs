using System.Text.Json;
using Google.Protobuf;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Mvccpb;
using Tenet.Simulation.Checking;
using Tenet.Soak.Load;
using Tenet.Soak.Machines;

namespace Tenet.Soak.Steps;

/// <summary>After the load has stopped: every member and the archive hold what the model holds, and the model explains all that clients were told.</summary>
internal sealed class FinalCheck(Site site, Application application)
{
    private readonly History _history = application.Calls.History;
    private readonly KvModel _model = application.Calls.Model;

    public async Task RunAsync()
    {
        CheckCalls(await CompactedRevisionAsync());
        foreach (Machine machine in site.Machines)
            await RequireStateAsync($"{machine}", _model.Revision, () => machine.CtlAsync("get", "/", "--prefix", "--consistency=s", "-w", "json"));

        await Eventually.TrueAsync("the backup is healthy", async _ => (await site.First.TryAsync("tenetctl", "backup", "status")).ExitCode == 0);
        await site.First.RunAsync("tenetutl", ["backup", "verify", .. site.Archive]);
        foreach (long revision in new[] { _model.Revision / 2, _model.Revision })
            await RequireStateAsync("the archive", revision, () => site.First.RunAsync("tenetutl", ["backup", "get", "/", "--prefix", $"--at={revision}", "-w", "json", .. site.Archive]));
    }

    private void CheckCalls(long compacted)
    {
        // Upkeep may compact at any time, and the calls of tenetctl are not recorded.
        Operation[] unseen = [new() { Request = new CompactionRequest { Revision = compacted }, Invoked = 0 }, .. WritesOfTools()];
        Require(LinearizabilityChecker.Check([.. unseen, .. _history.Operations], _model));

        IEnumerable<long> reported = _history.Watches.SelectMany(static watch => watch.Responses).Select(static response => response.CompactRevision);
        long[] compactions = [compacted, .. reported.Where(revision => revision > 0 && revision < compacted)];
        foreach (WatchRecord watch in _history.Watches)
            Require(WatchChecker.Check(watch, _model, compactions));
        Require(LockChecker.Check(_history.Locks, _model));

        // The cluster has no lease left, so a lease that is not known to have ended has left a key behind.
        LeaseLife[] leases = [.. application.Leases.Observed];
        Require(new LeaseChecker(leases, _history.Operations, new CheckerOptions { ElectionTimeout = TimeSpan.FromSeconds(1) }).Check(TimeSpan.MaxValue, RunLog.Now));

        int events = _history.Watches.Sum(static watch => watch.Responses.Sum(static response => response.Events.Count));
        int answered = _history.Operations.Count(static operation => operation.Outcome == OperationOutcome.Answered);
        SoakFailedException.ThrowUnless(events > 0 && leases.Length > 0 && _history.Locks.Count > 0, "the load has had no event, no lease or no lock");
        RunLog.Say($"no violation in {answered} answers, {_model.Revision} revisions, {events} events of {_history.Watches.Count} watchers, {leases.Length} leases and {_history.Locks.Count} locks");
        RunLog.Say($"failed calls: {string.Join(", ", application.Calls.Failures.OrderBy(static count => count.Key).Select(static count => $"{count.Value} {count.Key}"))}");
    }

    private async Task<long> CompactedRevisionAsync()
    {
        JsonElement hash = JsonElement.Parse(await site.First.CtlAsync("endpoint", "hashkv", "-w", "json"))[0].GetProperty("HashKV");
        return hash.GetProperty("compact_revision").GetInt64();
    }

    private IEnumerable<Operation> WritesOfTools()
    {
        for (long revision = 2; revision <= _model.Revision; revision++)
        {
            IReadOnlyList<Event> changes = _model.ChangesAt(revision);
            if (changes.All(static change => change.Kv.Key.ToStringUtf8().StartsWith(Keys.OfTools, StringComparison.Ordinal)))
                yield return new() { Request = new TxnRequest { Success = { changes.Select(RequestFor) } }, Invoked = 0 };
        }
    }

    private static RequestOp RequestFor(Event change) => change.Type == Event.Types.EventType.Put
        ? new() { RequestPut = new() { Key = change.Kv.Key, Value = change.Kv.Value } }
        : new() { RequestDeleteRange = new() { Key = change.Kv.Key } };

    /// <summary>A member may lag for a moment.</summary>
    private Task RequireStateAsync(string holder, long revision, Func<Task<string>> readJson)
    {
        KeyValue[] expected = [.. _model.Range(ByteString.CopyFromUtf8("/"), ByteString.CopyFromUtf8("0"), revision)];
        return Eventually.TrueAsync($"{holder} has the {expected.Length} keys of revision {revision}", async _ =>
            JsonElement.Parse(await readJson()).GetProperty("kvs").EnumerateArray().Select(static pair => KeyValue.Parser.ParseJson(pair.GetRawText())).SequenceEqual(expected));
    }

    private static void Require(Violation? violation)
    {
        if (violation is not null)
            throw new SoakFailedException(violation.ToString());
    }
}
