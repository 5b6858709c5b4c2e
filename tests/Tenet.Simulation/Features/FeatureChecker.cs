using System.Text.Json;
using Tenet.Foundation.Logging;
using Tenet.Protocol.Accounting;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Server.Features.Audit;
using Tenet.Server.Features.Journal;
using Tenet.Server.Features.Sites;
using Tenet.Simulation.Checking;
using Tenet.Simulation.Workload;
using Tenet.Simulation.Worlds;

namespace Tenet.Simulation.Features;

/// <summary>At the end of a run, audit logs, journals, quotas and the standby agree with the model.</summary>
internal sealed class FeatureChecker(World world)
{
    private readonly List<byte[]> _linesOfPuts = [];

    private ReferenceState Reference => world.Checker!.Reference;

    /// <summary>A crash loses the lines that wait. Each acknowledged put must have one all the same.</summary>
    public AuditLog OpenAuditLog(SimProcess process)
    {
        AuditOptions options = new(lines => KeepLinesOfPuts(process.IsOver ? [] : lines)) { ReadPrefixes = world.Plan.Features!.AuditsReads ? ["k1"u8.ToArray()] : [] };

        // The writer runs outside the process. So a call that waits for it continues in the process's own context, or never.
        Scheduler scheduler = new(process.Machine.Clock, write => world.After(world.ThreadDelay(), write));
        return new AuditLog(options, process.Machine.Name, NoLog.Instance, scheduler);
    }

    public void Finish()
    {
        if (world.Plan.Has(Feature.AuditLog))
            CheckAuditLogs();
        foreach (SimMember machine in world.Members.Where(static machine => machine.IsRunning))
        {
            machine.Process!.Limits.Finish();
            if (world.Plan.Has(Feature.Journal))
                CheckJournal(machine);
            if (world.Plan.Has(Feature.Quotas))
                CheckQuota(machine);
            if (machine.Options.IsStandby)
                CheckStandby(machine);
        }
    }

    private static CheckFailedException Broken(string message) => new(new Violation(CheckerNames.Features, message));

    private void KeepLinesOfPuts(ReadOnlySpan<byte> lines)
    {
        foreach (Range range in lines.Split((byte)'\n'))
        {
            if (lines[range].IndexOf("KV/Put\",\"outcome\":\"ok\""u8) >= 0)
                _linesOfPuts.Add(lines[range].ToArray());
        }
    }

    private void CheckAuditLogs()
    {
        // Each call has a line, so a put with an ID may have one for each attempt.
        int[] repeats = new int[Reference.Keys.Revision + 1];
        foreach (WriteRecord write in world.History.Writes)
            repeats[Reference.Once.Find(write)?.Revision ?? 0] += write.Request is PutRequest ? Math.Max(write.Attempts.Count - 1, 0) : 0;
        Dictionary<long, string?> keys = [];
        foreach (byte[] bytes in _linesOfPuts)
        {
            using JsonDocument line = JsonDocument.Parse(bytes);
            long revision = line.RootElement.GetProperty("revision").GetInt64();
            string? key = line.RootElement.GetProperty("key").GetString();
            if (!keys.TryAdd(revision, key) && (keys[revision] != key || --repeats[revision] < 0))
                throw Broken($"the audit logs have more lines for revision {revision} than it had calls");
        }

        foreach (Operation operation in world.History.Operations)
        {
            if (operation is not { Request: PutRequest put, Response: PutResponse response })
                continue;
            if (keys.GetValueOrDefault(response.Header.Revision) != put.Key.ToStringUtf8())
                throw Broken($"no audit log has a line for {operation}");
            world.Features.Add(FeatureEvent.AuditedPuts);
        }
    }

    private void CheckJournal(SimMember machine)
    {
        foreach (EntryRecord record in machine.Member!.Features.Times!.Entries.Blocks().SelectMany(static block => block.Records))
        {
            if (record.Index > Reference.Index || record.Revision != Reference.RevisionAt(record.Index))
                throw Broken($"the journal of {machine.Name} has {record}, which is no state of the cluster");
            world.Features.Add(FeatureEvent.JournalRecords);
        }
    }

    private void CheckQuota(SimMember machine)
    {
        int keys = Tenant.KeysAt(Reference.Keys, Reference.Keys.Revision);
        var fill = machine.Member!.Engine.Data.Store.Prefixes.Named(world.Load.Tenant.Quota.Prefix)?.ToMessage();
        if (fill is null || fill.Keys != keys || !fill.Quota.Equals(world.Load.Tenant.Quota))
            throw Broken($"{machine.Name} has the quota {fill}; due is {world.Load.Tenant.Quota} with {keys} keys");
    }

    private void CheckStandby(SimMember machine)
    {
        if (!machine.Member!.Status.IsLearner)
            throw Broken($"the standby {machine.Name} has got a vote");
        StandbyNote? note = StandbyNote.Read(machine.Disk, machine.Options.MemberDirectory);
        if (note is null || note.Index > Reference.Index || Reference.RevisionAt(note.Index) < world.HighestRevision)
            throw Broken($"the standby {machine.Name} has not noted that it has revision {world.HighestRevision}: {note}");
        world.Features.Add(FeatureEvent.CurrentStandbys);
    }
}
