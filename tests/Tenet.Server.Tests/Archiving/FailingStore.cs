using Tenet.Archive;

namespace Tenet.Server.Tests.Archiving;

/// <summary>A store that fails, refuses or waits as a test wants.</summary>
internal sealed class FailingStore(IArchiveStore store) : IArchiveStore
{
    public bool Fails { get; set; }

    public string Place => store.Place;

    public Exception Failure { get; init; } = new IOException("the store is away");

    /// <summary>Called in place of writing the content of a copy of the database, which has not appeared yet.</summary>
    public Action<Action> AroundCopy { get; set; } = static copy => copy();

    /// <summary>Called with the name before each write and each deletion.</summary>
    public Action<string>? BeforeChange { get; set; }

    /// <summary>Called with the name before each read.</summary>
    public Action<string>? BeforeRead { get; set; }

    /// <summary>Called with the prefix before each listing.</summary>
    public Action<string>? BeforeList { get; set; }

    /// <summary>Writes of names with this text are refused.</summary>
    public string? RefusesWrite { get; set; }

    /// <summary>The next object is stored, and its writer is told that the upload has failed.</summary>
    public bool LosesNextAnswer { get; set; }

    private IArchiveStore Store => Fails ? throw Failure : store;

    public IReadOnlyList<string> List(string prefix, CancellationToken cancellation)
    {
        BeforeList?.Invoke(prefix);
        return Store.List(prefix, cancellation);
    }

    public Stream Read(string name, CancellationToken cancellation)
    {
        BeforeRead?.Invoke(name);
        return Store.Read(name, cancellation);
    }

    public void Write(string name, Action<Stream> content, CancellationToken cancellation)
    {
        BeforeChange?.Invoke(name);
        if (RefusesWrite is { } refused && name.Contains(refused, StringComparison.Ordinal))
            throw new IOException("the store refuses this object");
        Store.Write(name, ObjectName.Parse(name)?.Kind == ObjectKind.Base ? target => AroundCopy(() => content(target)) : content, cancellation);
        if (!LosesNextAnswer)
            return;
        LosesNextAnswer = false;
        throw new IOException("the upload has timed out");
    }

    public void Delete(string name, CancellationToken cancellation)
    {
        BeforeChange?.Invoke(name);
        Store.Delete(name, cancellation);
    }
}
