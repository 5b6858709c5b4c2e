using Tenet.Archive;
using Tenet.Foundation.Files.Simulation;
using Tenet.Foundation.Randomness;

namespace Tenet.Simulation.Worlds;

/// <summary>The archive of a world's cluster, on a machine of its own. Until the cluster is healed, it does not always answer, and loses power.</summary>
internal sealed class SimArchive(World world, SeededRandom random) : IArchiveStore
{
    private SimFileSystem _disk = NewDisk();

    /// <summary>True while anything may go wrong.</summary>
    public bool IsFaulty { get; set; } = true;

    /// <summary>A member has said that entries are missing, because the archive was away for longer than the log reaches.</summary>
    public bool LacksEntries { get; set; }

    /// <summary>Called after it has lost power.</summary>
    public Action LostPower { get; set; } = static () => { };

    public string Place => "/archive";

    public IReadOnlyList<string> List(string prefix, CancellationToken cancellation) => Reach("list").List(prefix, cancellation);

    public Stream Read(string name, CancellationToken cancellation) => Reach("read").Read(name, cancellation);

    public void Write(string name, Action<Stream> content, CancellationToken cancellation) => Reach("write").Write(
        name,
        body =>
        {
            content(body);
            if (IsFaulty && random.Chance(0.05))
                throw new IOException("the connection to the archive broke");
        },
        cancellation);

    public void Delete(string name, CancellationToken cancellation) => Reach("delete").Delete(name, cancellation);

    public void CutPower()
    {
        world.Trace.Add(world.Now, TraceKind.Fault, "archive", 0, 0, "loses power");
        _disk = _disk.Crash(random);
        LostPower();
    }

    /// <summary>Removes an object as if it had never been there.</summary>
    public void Forget(string name) => new DirectoryStore(_disk, Place).Delete(name, default);

    private static SimFileSystem NewDisk()
    {
        SimFileSystem disk = new();
        disk.CreateDirectory("/archive");
        disk.MakeDurable();
        return disk;
    }

    private DirectoryStore Reach(string what)
    {
        if (IsFaulty && random.Chance(0.05))
            CutPower();

        if (IsFaulty && random.Chance(0.1))
            throw new IOException($"the archive does not answer: {what}");
        return new DirectoryStore(_disk, Place);
    }
}
