using Tenet.Archive;
using Tenet.Server;
using Tenet.Server.Loops;
using Tenet.Simulation.Worlds;
using Tenet.State.Backends;

namespace Tenet.Simulation.Planted;

/// <summary>An object of the archive is acknowledged before it is durable, so a power cut takes it back.</summary>
internal sealed class ArchivedBeforeDurable : PlantedBug
{
    public override MemberEnvironment Decorate(MemberEnvironment environment) =>
        environment.Archive is SimArchive archive ? environment with { Archive = new Store(archive) } : environment;

    private sealed class Store(SimArchive archive) : IArchiveStore
    {
        public string Place => archive.Place;

        public IReadOnlyList<string> List(string prefix, CancellationToken cancellation) => archive.List(prefix, cancellation);

        public Stream Read(string name, CancellationToken cancellation) => archive.Read(name, cancellation);

        public void Write(string name, Action<Stream> content, CancellationToken cancellation)
        {
            archive.Write(name, content, cancellation);
            archive.LostPower = () => archive.Forget(name);
        }

        public void Delete(string name, CancellationToken cancellation) => archive.Delete(name, cancellation);
    }
}

/// <summary>A new writer continues behind a gap: its first object with entries is missing.</summary>
internal sealed class GapAtNewWriter : PlantedBug
{
    public override MemberEnvironment Decorate(MemberEnvironment environment) =>
        environment.Archive is { } archive ? environment with { Archive = new Store(archive) } : environment;

    private sealed class Store(IArchiveStore archive) : IArchiveStore
    {
        private bool _hasWritten;

        public string Place => archive.Place;

        public IReadOnlyList<string> List(string prefix, CancellationToken cancellation) => archive.List(prefix, cancellation);

        public Stream Read(string name, CancellationToken cancellation) => archive.Read(name, cancellation);

        public void Write(string name, Action<Stream> content, CancellationToken cancellation)
        {
            archive.Write(name, content, cancellation);
            if (!_hasWritten && ObjectName.Parse(name) is { Kind: ObjectKind.Log })
            {
                archive.Delete(name, cancellation);
                _hasWritten = true;
            }
        }

        public void Delete(string name, CancellationToken cancellation) => archive.Delete(name, cancellation);
    }
}

/// <summary>A copy of the database lacks a lease.</summary>
internal sealed class LeaseMissingFromBase : PlantedBug
{
    private (byte[] Key, byte[] Value)? _hidden;

    public override void BeforeTurn(Member member, ITurn turn)
    {
        if (turn.Name != "archive upkeep")
            return;
        using BackendRead read = member.Engine.Data.Backend.OpenRead();
        BackendCursor leases = read.Scan(Bucket.Lease, []);
        if (!leases.MoveNext())
            return;
        _hidden = (leases.Key.ToArray(), leases.Value.ToArray());
        member.Engine.Data.Backend.Delete(Bucket.Lease, _hidden.Value.Key);
        member.Engine.Data.Backend.CommitNow();
    }

    public override void AfterTurn(Member member, ITurn turn)
    {
        if (_hidden is not { } lease)
            return;
        _hidden = null;
        member.Engine.Data.Backend.Put(Bucket.Lease, lease.Key, lease.Value);
        member.Engine.Data.Backend.CommitNow();
    }
}
