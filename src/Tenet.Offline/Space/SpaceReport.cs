using Tenet.CommandLine;
using Tenet.Protocol.Space;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Offline.Space;

/// <summary>What <c>usage</c> prints.</summary>
/// <param name="Space">The count. A size of 0 for the database or the quota means that it is not known.</param>
/// <param name="IsByWrites">True to list the prefixes with the most writes, false for the largest.</param>
internal sealed record SpaceReport(SpaceResponse Space, bool IsByWrites)
{
    /// <summary>False if only the current versions of keys were read.</summary>
    public bool KnowsHistory { get; init; } = true;

    /// <summary>Null unless a limit is near.</summary>
    public SpaceAdvice? Advice { get; init; }

    public IReadOnlyList<SpaceRow> Prefixes => IsByWrites ? Space.MostWrittenPrefixes : Space.Prefixes;

    /// <summary>The number of prefixes that are not listed.</summary>
    public long OtherPrefixes => Space.Prefixes.Count + Space.OtherPrefixes - Prefixes.Count;

    public SpaceAmounts Others => SpaceAmounts.Rest(Space.Total, Prefixes);

    public void Write(OutputWriter output, bool asJson)
    {
        if (asJson)
            SpaceJson.Write(output, this);
        else
            SpaceText.Write(output, this);
    }
}

/// <summary>How to get space again.</summary>
/// <param name="Findings">Lines that say what would free how much.</param>
/// <param name="Remedies">Alternatives, the least harmful first.</param>
internal sealed record SpaceAdvice(IReadOnlyList<string> Findings, IReadOnlyList<SpaceRemedy> Remedies);

/// <summary>Commands for a shell, in order, and what to know before running them.</summary>
internal sealed record SpaceRemedy(string Text, IReadOnlyList<string> Commands);
