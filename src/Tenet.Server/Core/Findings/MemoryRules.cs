using Tenet.Protocol.Accounting;
using Tenet.Protocol.Findings;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Messages;
using Tenet.Server.Requests;
using static Tenet.Protocol.Findings.CommonFindings;
using static Tenet.Protocol.Findings.Phrases;

namespace Tenet.Server.Findings;

/// <summary>The memory of connections and of calls, and the threads for long reads.</summary>
internal sealed class MemoryRules(LocalMember member, UsageLedger usage, MemberRequests requests) : IFindingRules
{
    private const string FindHolder = "`tenetctl top --cluster --sort memory` shows who holds it. Slow that client down, or raise `--memory-limit`.";
    private const string FindConnections = "`tenetctl top --cluster` shows who has them. Close some, or raise `--memory-limit`.";

    /// <summary>A shorter peak is ordinary load.</summary>
    private static readonly TimeSpan MinDuration = TimeSpan.FromMinutes(1);

    private readonly RisingCounter _refusals = new();

    public IEnumerable<Symptom> Look() =>
    [
        .. Limits().Select(static finding => new Symptom(finding) { IsPublic = true }),
        .. Load().Select(static finding => new Symptom(finding) { IsPublic = true, MinDuration = MinDuration }),
    ];

    private IEnumerable<Finding> Limits()
    {
        if (_refusals.Follow(usage.Admission.Refused, member.Now) is var (level, age))
            yield return Finding.Of("connections-refused", level, "Clients were turned away", $"There was no memory for more connections {age}.", FindConnections);
    }

    private IEnumerable<Finding> Load()
    {
        if (Share(usage.Admission.Bytes, usage.Admission.BytesMax) is > 0.8 and var connections)
            yield return Finding.Of("connections-nearly-full", Levels.Warning, "Few more connections fit", $"Connections take {Percent(connections)} of their memory.", FindConnections);
        if (Share(usage.Held, usage.Capacity) is > 0.9 and var held)
            yield return Finding.Of("memory-budget-full", Levels.Warning, "Memory for clients is short", $"Clients hold {Percent(held)} of the memory that they may.", FindHolder);
        if (usage.Budget.Waiting > 0)
            yield return Finding.Of("calls-wait-for-memory", Levels.Warning, "Calls wait for memory", "Calls have queued for memory for a minute or more.", FindHolder);
        if (requests.LongReads.Waiting + requests.WholeReads.Waiting > 0)
        {
            yield return Finding.Of(
                "long-reads-wait", Levels.Warning, "Large reads queue",
                "Large reads have queued for a thread for a minute or more.",
                "`tenetctl top --cluster` shows who sends them. Let that client read less, or watch instead.");
        }
    }
}
