using Tenet.Foundation.Checksums;
using Tenet.Raft;
using Tenet.Simulation.Calls;

namespace Tenet.Simulation.Worlds;

/// <summary>Counts which ways proposals and reads take, by the messages of one process.</summary>
internal sealed class MessageCounter(SimProcess process)
{
    private readonly Dictionary<(uint Checksum, int Bytes), ulong> _proposedIn = [];

    /// <summary>The reads that the next turn of the consensus loop will take. No round of heartbeats ends within that turn.</summary>
    private readonly List<ReadIndexRequest> _reads = [];

    public void Received(Message message)
    {
        if (message is ReadIndexRequest read)
            _reads.Add(read);
    }

    public void AfterConsensusTurn() => _reads.Clear();

    public void Sent(Message message)
    {
        if (message is ReadIndexResponse answer && process.Member!.Engine.Data.Members.Current.Members.Count(static member => !member.IsLearner) > 1)
            process.World.Calls.Add(CallEvent.ShortReads, _reads.Exists(read => read.From == answer.To && read.Entries[0].Data.Span.SequenceEqual(answer.Entries[0].Data.Span)));
        if (message is not Proposal { Number: not 0 } proposal)
            return;
        foreach (Entry entry in proposal.Entries)
        {
            (uint, int) content = (Crc32C.Compute(entry.Data.Span), entry.Data.Length);
            if (_proposedIn.TryGetValue(content, out ulong term))
                process.World.Calls.Add(term == proposal.Term ? CallEvent.ProposedAgainInTerm : CallEvent.ProposedAgain);
            _proposedIn[content] = proposal.Term;
        }
    }
}
