using Tenet.App.CommandLine;
using Tenet.App.Kubernetes;
using Tenet.Server;
using Tenet.State.Apply;

namespace Tenet.App.Tests;

public sealed class UpkeepSettingsTests
{
    [Theory]
    [InlineData("--name=a", 24)]
    [InlineData("--auto-compaction-retention=72h", 72)]
    [InlineData("--auto-compaction-retention=0", 0)]
    public void The_upkeep_keeps_a_day_or_as_set_and_counts_bytes_in_use(string flag, int hours)
    {
        MemberOptions member = Configuration.Options(FlagParserTests.Parsed("--upkeep=auto", flag)).Member;
        Assert.Equal((true, QuotaMode.InUse, TimeSpan.FromHours(hours)), (member.Upkeep, member.QuotaMode, member.AutoCompactionPeriod));
    }

    [Theory]
    [InlineData(null, null, false, true)]
    [InlineData(null, null, true, false)]
    [InlineData("1", null, false, false)]
    [InlineData("1", "off", false, false)]
    [InlineData("1", "auto", true, true)]
    public void The_mark_says_whether_an_installation_is_new_and_without_one_the_volume_does(string? cluster, string? upkeep, bool hasData, bool isNew)
    {
        DirectoryInfo data = Directory.CreateTempSubdirectory();
        if (hasData)
            data.CreateSubdirectory("member");
        bool found = ChartUpkeep.IsNewInstallation([$"--data-dir={data.FullName}"], name => name == "FOUNDED_CLUSTER" ? cluster : upkeep);
        data.Delete(recursive: true);
        Assert.Equal(isNew, found);
    }
}
