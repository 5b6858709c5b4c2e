using Tenet.Archive;
using Tenet.Server;
using Tenet.Simulation.Archives;

namespace Tenet.Simulation.Planted;

/// <summary>A planted bug that stands between a member and its archive. It passes on what it does not override.</summary>
internal abstract class StoreFilter : PlantedBug, IArchiveStore
{
    private ArchivePort? _port;

    public string Place => SimArchive.Place;

    protected SimArchive Archive => _port!.Archive;

    public override MemberEnvironment Decorate(MemberEnvironment environment)
    {
        _port = environment.Archive as ArchivePort;
        return _port is null ? environment : environment with { Archive = this };
    }

    public virtual IReadOnlyList<string> List(string prefix, CancellationToken cancellation) => _port!.List(prefix, cancellation);

    public Stream Read(string name, CancellationToken cancellation) => _port!.Read(name, cancellation);

    public virtual void Write(string name, Action<Stream> content, CancellationToken cancellation) => _port!.Write(name, content, cancellation);

    public void Delete(string name, CancellationToken cancellation) => _port!.Delete(name, cancellation);
}
