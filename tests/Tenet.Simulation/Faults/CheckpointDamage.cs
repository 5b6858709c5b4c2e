using Tenet.Foundation.Files;
using Tenet.Foundation.Files.Simulation;
using Tenet.Foundation.Randomness;
using Tenet.Simulation.Worlds;

namespace Tenet.Simulation.Faults;

/// <summary>
/// Before a start, a member's checkpoint may be damaged, cut, backdated, or exchanged for another member's. That is no injury: it may befall all members
/// at once, and none may heal or answer wrongly because of it.
/// </summary>
internal sealed class CheckpointDamage
{
    private byte[] _earlier = [];

    public void Strike(World world, SimMember machine, SeededRandom random)
    {
        if (Read(machine) is not { Length: > 0 } content)
            return;
        (string What, byte[] Content)? change = random.Next(10) switch
        {
            0 => ("a bit flips in its checkpoint", Flip(content, random)),
            1 => ("its checkpoint is cut", content[..random.Next(content.Length)]),
            2 => ("its checkpoint is backdated", _earlier),
            3 => ("it gets a member's checkpoint", Read(world.Members[random.Next(world.Members.Count)])),
            _ => null,
        };
        _earlier = content;
        if (change is not var (what, changed))
            return;
        world.Trace.Note(world.Now, machine.Name, what);
        Unnoticed(machine.Disk, () =>
        {
            using IFile file = machine.Disk.Open(PathOf(machine), FileOpenMode.Truncate, FileAccess.ReadWrite);
            file.Write(changed, 0);
        });
    }

    private static string PathOf(SimMember machine) => $"{machine.Options.MemberDirectory}/checkpoint";

    private static byte[] Flip(byte[] content, SeededRandom random)
    {
        byte[] changed = [.. content];
        changed[random.Next(changed.Length)] ^= (byte)(1 << random.Next(8));
        return changed;
    }

    private static byte[] Read(SimMember machine)
    {
        byte[] content = [];
        Unnoticed(machine.Disk, () =>
        {
            if (!machine.Disk.FileExists(PathOf(machine)))
                return;
            using IFile file = machine.Disk.Open(PathOf(machine), FileOpenMode.Existing, FileAccess.Read);
            content = new byte[file.Length];
            file.Read(content, 0);
        });
        return content;
    }

    /// <summary>The work is no event of the member's disk, and meets none of its faults.</summary>
    private static void Unnoticed(SimFileSystem disk, Action work)
    {
        (IDiskFaults? faults, long capacity) = (disk.Faults, disk.CapacityBytes);
        (disk.Faults, disk.CapacityBytes) = (null, long.MaxValue);
        work();
        (disk.Faults, disk.CapacityBytes) = (faults, capacity);
    }
}
