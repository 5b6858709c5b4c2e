using Tenet.Protocol.Findings;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Client.Health;

/// <summary>What shows only when members are compared.</summary>
internal static class ComparisonRules
{
    public static IEnumerable<Finding> Of(HealthSurvey survey)
    {
        foreach (SurveyedMember member in survey.Members)
        {
            if (CommonFindings.Behind(member.Name(), survey.LagOf(member)) is { } behind)
                yield return behind.About(member);
        }

        // Both are the ordinary state of a rolling restart.
        if (survey.Members.Select(static one => one.Version()).Where(static version => version.Length > 0).Distinct().ToArray() is [_, _, ..] versions)
            yield return Finding.Of("versions-differ", Levels.Info, "Versions differ", $"The members run {Phrases.Listed(versions)}.", "Finish the upgrade.");
        ILookup<bool?, SurveyedMember> byUpkeep = survey.Members.ToLookup(static one => one.Report?.HasUpkeep ?? one.Space?.HasUpkeep);
        if (byUpkeep.Contains(true) && byUpkeep.Contains(false))
            yield return UpkeepDiffers(byUpkeep[false]);
    }

    private static Finding UpkeepDiffers(IEnumerable<SurveyedMember> without) => Finding.Of(
        "upkeep-differs", Levels.Info, "Only some members have upkeep", $"{without.Names()} can still run out of space.", "Give all members `--upkeep=auto`.").About(without);
}
