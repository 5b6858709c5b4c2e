using Tenet.Archive;
using Tenet.Simulation.Worlds;

namespace Tenet.Simulation.Archives;

/// <summary>The way from one process to the archive, on which requests fail, hang, and arrive after their sender has given up.</summary>
internal sealed class ArchivePort(SimArchive archive, SimProcess process) : IArchiveStore
{
    /// <summary>Is in the message of every failure that is made here.</summary>
    public const string Outage = "the archive does not answer";

    private const int HangSecondsMax = 12;

    private readonly World _world = process.World;

    public SimArchive Archive => archive;

    public string Place => SimArchive.Place;

    public IReadOnlyList<string> List(string prefix, CancellationToken cancellation) => Reach().List(prefix, cancellation);

    public Stream Read(string name, CancellationToken cancellation) => Reach().Read(name, cancellation);

    public void Write(string name, Action<Stream> content, CancellationToken cancellation)
    {
        Reach();
        using MemoryStream buffer = new();
        content(buffer);
        cancellation.ThrowIfCancellationRequested();
        if (process.IsOver || Strikes(archive.Plan.HasOutages, 0.05))
            throw new IOException($"{Outage}: the connection broke");
        byte[] bytes = buffer.ToArray();
        Note(name, bytes);
        if (Strikes(archive.Plan.HasHangingUploads, 0.15))
        {
            process.Hang = SomeTime();
            archive.QuietAt = Math.Max(archive.QuietAt, _world.Now + process.Hang);
            archive.Counts.Add(ArchiveEvent.StalledWriters);
            Tell($"upload holds up its writer for {TimeSpan.FromTicks(process.Hang).TotalSeconds:F1} s: {name}");
            if (archive.Random.Chance(0.7))
            {
                archive.PutLater(_world.Now + 2 * SomeTime(), name, bytes);
                throw new IOException($"{Outage}: the upload has timed out");
            }
        }

        archive.Put(name, bytes);
        _world.Trace.Note(_world.Now, process.Machine.Name, $"has archived {name}");
    }

    public void Delete(string name, CancellationToken cancellation)
    {
        Reach().Delete(name, cancellation);
        _world.Trace.Note(_world.Now, process.Machine.Name, $"has deleted {name}");
    }

    private void Note(string name, byte[] bytes)
    {
        _world.Model!.HasWritten = true;
        ObjectName? parsed = ObjectName.Parse(name);
        if (parsed is { Kind: ObjectKind.Proof })
            archive.Counts.Add(ArchiveEvent.Proofs);
        if (parsed is not { Kind: ObjectKind.Log })
            return;
        using ArchiveObject content = ArchiveObject.Open(new MemoryStream(bytes), name, name, archive.Keys);
        if (content.Header.IsMerged)
            archive.Counts.Add(ArchiveEvent.MergedObjects);
        else
            _world.Model.Archiving(process.Machine, parsed.First, parsed.Last.Index);
    }

    private IArchiveStore Reach()
    {
        _world.RequireOwnThread();
        archive.Advance(_world.Now);
        _world.Model!.NoteClock(process.Machine);
        if (Strikes(archive.Plan.HasOutages, 0.05))
        {
            Tell("the archive loses power");
            archive.CutPower();
        }

        // The archive's loops catch whatever is thrown, so their code goes on after the machine has lost power.
        if (process.IsOver || _world.Now < _world.ArchiveAwayUntil || Strikes(archive.Plan.HasOutages, 0.1))
            throw new IOException(Outage);
        return archive.Store;
    }

    private bool Strikes(bool isPlanned, double probability) => isPlanned && archive.IsFaulty && archive.Random.Chance(probability);

    private long SomeTime() => (long)(archive.Random.NextDouble() * archive.Random.NextDouble() * HangSecondsMax * TimeSpan.TicksPerSecond);

    private void Tell(string what) => _world.Trace.Add(_world.Now, TraceKind.Fault, process.Machine.Name, 0, 0, what);
}
