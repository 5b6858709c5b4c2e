using Tenet.Protocol.Tenetpb;

namespace Tenet.Server.Findings;

/// <summary>What one feature knows about its own health.</summary>
internal interface IFindingRules
{
    /// <summary>What is wrong now. It reads only memory, and takes no lock that is held during I/O. One thread at a time.</summary>
    IEnumerable<Symptom> Look();

    /// <summary>Adds the feature's facts, as far as <see cref="MemberReport.IsRestricted"/> allows. It reads as <see cref="Look"/> does. Any thread.</summary>
    void Describe(MemberReport report)
    {
        // Most features have none.
    }

    /// <summary>Measures what costs too much for <see cref="Look"/>. No caller waits for it.</summary>
    void Measure()
    {
        // Most features publish all that their rules need.
    }
}

/// <summary>A finding as one look sees it.</summary>
internal sealed record Symptom(Finding Finding)
{
    /// <summary>It counts once every look has seen it for so long.</summary>
    public TimeSpan MinDuration { get; init; }

    /// <summary>True to show it as information until then.</summary>
    public bool IsShownEarly { get; init; }

    /// <summary>True if its words tell no more than etcd's status and the metrics, which every user may read.</summary>
    public bool IsPublic { get; init; }
}
