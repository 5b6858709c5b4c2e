using System.Runtime.CompilerServices;
using Tenet.Archive;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Plans;
using Tenet.Server.Tasks;
using Tenet.Server.Tests.Support;

namespace Tenet.Server.Tests;

/// <summary>Exceptions planted in each periodic task of a member that has all features on.</summary>
public sealed class PeriodicTaskTests
{
    private static readonly string[] Names =
    [
        "leader watch", "auto compaction", "archive watchdog", "space", "early compaction", "auto defragmentation", "clock check", "times", "standby note", "standby", "plan",
        "compaction hash check", "corruption check", "hand-over", "first archive write",
    ];

    public static TheoryData<string> Each => [.. Names];

    [Fact]
    public void A_failure_that_can_pass_is_logged_once_tried_ever_more_slowly_and_reported_until_it_ends()
    {
        using TestMember member = Started();
        PeriodicTask[] tasks = [.. member.Member.Turns.OfType<PeriodicTask>()];
        Assert.Superset(Names.ToHashSet(), tasks.Select(static task => task.Name).ToHashSet());
        List<string> runs = [];
        foreach (PeriodicTask task in tasks)
        {
            Plant(task, () =>
            {
                runs.Add(task.Name);
                throw new IOException($"planted in <{task.Name}>");
            });
        }

        member.RunFor(TimeSpan.FromSeconds(30));
        Assert.Empty(Failing(member));
        member.RunFor(TimeSpan.FromSeconds(45));
        Assert.All(tasks, task =>
        {
            Assert.Single(member.Log.Lines, line => line.Contains($"planted in <{task.Name}>", StringComparison.Ordinal));
            Assert.Contains($"planted in <{task.Name}>", Failing(member).Single(finding => finding.Subject == task.Name).Text, StringComparison.Ordinal);
            Assert.InRange(runs.Count(name => name == task.Name), 2, 7);
        });
        member.Put("serves", "meanwhile");

        Array.ForEach(tasks, static task => Plant(task, static () => Task.CompletedTask));
        member.RunFor(TimeSpan.FromSeconds(61));
        Assert.Empty(Failing(member));
    }

    [Theory]
    [MemberData(nameof(Each))]
    public void Any_other_exception_stops_the_member_also_after_a_wait(string name)
    {
        using TestMember member = Started();
        Plant(member.Member.Turns.OfType<PeriodicTask>().Single(task => task.Name == name), async () =>
        {
            await Task.Delay(TimeSpan.FromSeconds(1), member.Clock);
            throw new InvalidOperationException("planted");
        });
        member.Member.Fail(Assert.Throws<InvalidOperationException>(() => member.RunFor(TimeSpan.FromSeconds(15))));
        Assert.Equal("the member stops: planted", member.Run(member.Member.Failure));
    }

    [Fact]
    public void An_exception_of_the_plan_is_logged_and_reported_while_the_member_serves()
    {
        Machine plan = new();
        using TestMember member = Started(plan);
        plan.Failure = new InvalidOperationException("planted");
        member.RunFor(TimeSpan.FromSeconds(65));
        Assert.Single(member.Log.Lines, static line => line.Contains("planted", StringComparison.Ordinal));
        Assert.EndsWith("The cause: planted", Assert.Single(Failing(member)).Text, StringComparison.Ordinal);
        member.Put("serves", "meanwhile");

        plan.Failure = null;
        member.RunFor(TimeSpan.FromSeconds(5));
        Assert.Empty(Failing(member));
    }

    private static TestMember Started(Machine? plan = null)
    {
        // With data, the member needs no answer from its plan.
        TestMember founder = TestMember.Started();
        founder.Run(founder.Member.StopAsync());
        TimeSpan often = TimeSpan.FromSeconds(1);
        TestMember member = TestMember.Started(
            founder.Disk,
            options => options with
            {
                Upkeep = true,
                IsStandby = true,
                AutoCompaction = AutoCompactionMode.Periodic,
                AutoCompactionPeriod = 10 * often,
                CompactHashCheck = true,
                CompactHashCheckTime = often,
                CorruptCheckTime = often,
            },
            replace: environment => environment with { KeepsTimes = true, Archive = new DirectoryStore(founder.Disk, "/archive"), Plan = plan ?? new Machine(), Machine = new Machine() });

        // The first run of the plan goes on in the thread pool, and RunFor does not wait for that.
        PeriodicTask planning = member.Member.Turns.OfType<PeriodicTask>().Single(static task => task.Name == "plan");
        member.RunUntil(() => planning.WakeAt != long.MaxValue);
        return member;
    }

    private static void Plant(PeriodicTask task, Func<Task> run) =>
        ChoreOf(task) = ChoreOf(task) with { RunAsync = run, IsNeeded = static () => true, Pause = static () => TimeSpan.FromSeconds(1) };

    private static Finding[] Failing(TestMember member) =>
        [.. member.Run(member.Member.CallAsync(Routes.Report, new(), member.Call)).Findings.Where(static finding => finding.Code == "task-failing")];

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_chore")]
    private static extern ref Chore ChoreOf(PeriodicTask task);

    private sealed class Machine : IPlanSource, IMachineSecrets
    {
        public Exception? Failure { get; set; }

        public bool RequiresAuthentication => false;

        public string AdviceAfterLoss => "";

        public ArchiveKeys Keys => ArchiveKeys.None;

        public ClusterRecord? Record => null;

        public Task Compared => Task.CompletedTask;

        public bool HasReplaced(ulong cluster) => false;

        public Task<ClusterPlan> ReadAsync(CancellationToken cancellation) =>
            Failure is null ? Task.FromResult(new ClusterPlan([new("n1", TestMember.Options.AdvertisePeerUrls[0])])) : throw Failure;

        public Task<FoundingMark?> ReadMarkAsync(CancellationToken cancellation) => Task.FromResult<FoundingMark?>(null);

        public Task WriteMarkAsync(FoundingMark mark, CancellationToken cancellation) => Task.CompletedTask;
    }
}
