namespace Tenet.Wal;

/// <summary>Receives the cost of appending. Called on the appending thread, so it must return immediately.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IWalObserver
{
    /// <summary>Called after bytes were written to the operating system.</summary>
    void Written(long bytes, TimeSpan elapsed);

    /// <summary>Called after a segment was synced.</summary>
    void Synced(TimeSpan elapsed);
}
