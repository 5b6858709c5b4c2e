using System.Buffers;
using System.Text.Json;
using Tenet.Foundation.Metrics;
using Tenet.Foundation.Text;
using Tenet.Hosting.Settings;
using Tenet.Raft;
using Tenet.Server;

namespace Tenet.Hosting;

/// <summary>The content of <c>/debug/vars</c> (docs/spec/api.md, 5.2). It has those of Go's memory statistics that .NET has too.</summary>
internal sealed class DebugVariables(Member member)
{
    private static readonly JsonWriterOptions Indented = new() { Indented = true };

    public async ValueTask<ReadOnlyMemory<byte>> ReadAsync(CancellationToken cancellation)
    {
        RaftStatus status = await member.RaftStatusAsync(cancellation);
        ArrayBufferWriter<byte> page = new();
        using (Utf8JsonWriter json = new(page, Indented))
        {
            json.WriteStartObject();
            json.WriteStartArray("cmdline");
            json.WriteStringValue(ShownSettings.Program);
            json.WriteEndArray();
            json.WriteNumber("file_descriptor_limit", ProcessMetrics.OpenFilesMax());
            WriteMemory(json);
            WriteRaft(json, status);
            json.WriteEndObject();
        }

        page.Write("\n"u8);
        return page.WrittenMemory;
    }

    private static void WriteMemory(Utf8JsonWriter json)
    {
        GCMemoryInfo last = GC.GetGCMemoryInfo();
        json.WriteStartObject("memstats");
        json.WriteNumber("Alloc", GC.GetTotalMemory(forceFullCollection: false));
        json.WriteNumber("TotalAlloc", GC.GetTotalAllocatedBytes());
        json.WriteNumber("Sys", Environment.WorkingSet);
        json.WriteNumber("HeapAlloc", last.HeapSizeBytes);
        json.WriteNumber("HeapSys", last.TotalCommittedBytes);
        json.WriteNumber("PauseTotalNs", GC.GetTotalPauseDuration().Ticks * 100);
        json.WriteNumber("NumGC", GC.CollectionCount(0));
        json.WriteEndObject();
    }

    private static void WriteRaft(Utf8JsonWriter json, RaftStatus status)
    {
        json.WriteStartObject("raft.status");
        json.WriteString("id", HexId.Text(status.Id));
        json.WriteNumber("term", status.HardState.Term);
        json.WriteString("vote", HexId.Text(status.HardState.Vote));
        json.WriteNumber("commit", status.HardState.Commit);
        json.WriteString("lead", HexId.Text(status.SoftState.Lead));
        json.WriteString("raftState", "State" + status.SoftState.Role);
        json.WriteNumber("applied", status.Applied);
        json.WriteStartObject("progress");
        foreach (PeerStatus peer in status.Progress)
        {
            json.WriteStartObject(HexId.Text(peer.Id));
            json.WriteNumber("match", peer.Match);
            json.WriteNumber("next", peer.Next);
            json.WriteString("state", "State" + peer.State);
            json.WriteEndObject();
        }

        json.WriteEndObject();
        json.WriteString("leadtransferee", HexId.Text(status.LeadTransferee));
        json.WriteEndObject();
    }
}
