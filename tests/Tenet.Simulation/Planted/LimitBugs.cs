using System.Reflection;
using Tenet.Foundation.Files;
using Tenet.Server;
using Tenet.Server.Apply;
using Tenet.Server.Loops;
using Tenet.Server.Messages;

namespace Tenet.Simulation.Planted;

/// <summary>The admission takes the memory for larger than it is.</summary>
internal sealed class MemoryNotLimited : PlantedBug
{
    private static readonly FieldInfo Plan = typeof(StateMemory).GetFields(BindingFlags.Instance | BindingFlags.NonPublic).Single(static each => each.FieldType == typeof(MemoryPlan));

    public override void BeforeTurn(Member member, ITurn turn) => Plan.SetValue(member.Engine.Data.Memory, new MemoryPlan(1 << 30));
}

/// <summary>Old segments of the log stay.</summary>
internal sealed class LogNotPurged : PlantedBug
{
    public override MemberEnvironment Decorate(MemberEnvironment environment) => environment with { Files = new Keeper(environment.Files), WalSegmentBytes = 16 << 10 };

    private sealed class Keeper(IFileSystem inner) : FileSystemFilter(inner)
    {
        public override void DeleteFile(string path)
        {
            if (!path.EndsWith(".wal", StringComparison.Ordinal))
                base.DeleteFile(path);
        }

        protected override IFile Wrap(IFile file) => file;
    }
}

/// <summary>A member takes its own disk for that of the majority.</summary>
internal sealed class OwnDiskDecides : PlantedBug
{
    public override void AfterTurn(Member member, ITurn turn)
    {
        Fitness fitness = member.Engine.State.Fitness;
        member.Engine.State.Fitness = fitness with { Disk = fitness.Disk with { Majority = fitness.Disk.Own } };
    }
}
