namespace Tenet.Server.Bootstrap;

/// <summary>A client of the etcd cluster through which founding members discover each other (docs/spec/consensus.md, 6.4).</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IDiscoveryClient
{
    /// <summary>Reads the records with a key prefix, or the record with exactly this key. The read is linearizable.</summary>
    /// <exception cref="IOException">There is no answer.</exception>
    Task<IReadOnlyList<DiscoveryRecord>> GetAsync(string key, bool prefix, CancellationToken cancellation);

    /// <summary>Writes a record.</summary>
    /// <exception cref="IOException">There is no answer.</exception>
    Task PutAsync(string key, string value, CancellationToken cancellation);
}
