using Tenet.Ctl.Migration;

namespace Tenet.Interop.Tests.Clusters;

/// <summary>What <c>tenetctl migrate</c> says about versions of etcd that the other tests do not have.</summary>
public sealed class MigrateRulesTests
{
    [Theory]
    [InlineData("3.4.23 3.5.30 3.5.30", "3.4", "version cluster_version")]
    [InlineData("3.5.30 3.5.30 3.7.1", "3.5", "mixed_versions")]
    [InlineData("3.7.1 3.7.1 3.8.0-rc.1", "3.7", "version")]
    [InlineData("3.6.14 3.7.1 3.7.1", "3.6", "")]
    public void Versions_that_cannot_be_taken_over_or_mixed_are_obstacles(string versions, string clusterVersion, string codes)
    {
        MemberFacts[] members = [.. versions.Split(' ').Select((version, at) => new MemberFacts(new() { ID = (ulong)at + 1 })
        {
            Status = new() { Version = version, Leader = 1 },
            Pages = new("", IsTenet: false, Version.Parse(clusterVersion)),
        })];
        Assessment assessment = new(members, new(DataVerdict.Equal, ""), [], default);
        Assert.Equal(codes, string.Join(' ', assessment.Findings.Select(finding => finding.Code)));
        Assert.Equal(codes.Length > 0 ? null : members[1], assessment.Next);
        Assert.Null(new Assessment(members, DataVerdict.Unknown(""), [], default).Next);
    }

    [Theory]
    [InlineData(false, true, true)]
    [InlineData(false, false, false)]
    [InlineData(true, true, false)]
    public void A_cluster_of_etcd_with_users_gets_a_note_about_its_clients(bool isTenet, bool hasUsers, bool isWarned)
    {
        MemberFacts member = new(new()) { Status = new() { Version = "3.5.16" }, Pages = new("", isTenet, new(3, 5)) { HasUsers = hasUsers } };
        Assert.Equal(isWarned, ClusterRules.Apply([member]).Any(finding => finding is { Level: Finding.Note, Code: "logins" }));
    }
}
