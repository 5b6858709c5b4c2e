using System.Text;
using Tenet.Foundation.Hashes;

namespace Tenet.Archive;

/// <summary>
/// Reserves an archive for the next cluster, until that has written there (docs/spec/archive.md, 9). Each candidate writes its name, and then lists all. So
/// at least one of two sees the other, and the store needs no conditional write.
/// </summary>
/// <param name="archive">The archive.</param>
/// <param name="seen">What it had when the candidate judged it. A reservation counts only while it has these clusters, so nobody has to end one.</param>
/// <param name="cluster">The candidate.</param>
internal sealed class ArchiveReservation(ArchiveObjects archive, Timelines seen, string cluster)
{
    private const int DigestBytes = 8;
    private const int Attempts = 4;
    private const int PauseMillisecondsMax = 500;

    private readonly string _prefix = PrefixOf(seen);

    private string Name => _prefix + cluster;

    public bool IsHeld(CancellationToken cancellation) => archive.Store.List(_prefix, cancellation).Contains(Name);

    /// <param name="isPassed">True for a cluster whose reservation does not count. That holds only for those that are there at the beginning.</param>
    /// <param name="cancellation">Ends the attempts.</param>
    /// <returns>Null if the cluster has the archive; otherwise what is in the way.</returns>
    /// <exception cref="IOException">The store cannot be written.</exception>
    public async Task<string?> TakeAsync(Func<string, bool> isPassed, CancellationToken cancellation)
    {
        string[] passed = [.. Names(isPassed, cancellation).Where(name => name != Name)];
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                string? obstacle = TryToTake(passed, cancellation);
                if (obstacle is null || attempt == Attempts)
                    return obstacle;
            }
            catch (IOException) when (attempt < Attempts)
            {
                // Two writers in one directory can disturb each other.
            }

            await Task.Delay(Random.Shared.Next(PauseMillisecondsMax), cancellation);
        }
    }

    /// <summary>Deletes the reservations of these clusters.</summary>
    public void Release(Func<string, bool> isOver)
    {
        foreach (string name in Names(isOver, CancellationToken.None))
            archive.Store.Delete(name, CancellationToken.None);
    }

    private static string PrefixOf(Timelines timelines)
    {
        string clusters = string.Join(',', timelines.All.Select(static each => each.Cluster).Order(StringComparer.Ordinal));
        return $"reserved.{Convert.ToHexStringLower(Sha256.Of(Encoding.ASCII.GetBytes(clusters)).AsSpan(0, DigestBytes))}.";
    }

    private IEnumerable<string> Names(Func<string, bool> isMeant, CancellationToken cancellation) =>
        archive.Store.List(_prefix, cancellation).Where(name => isMeant(name[_prefix.Length..]));

    private string? TryToTake(string[] passed, CancellationToken cancellation)
    {
        bool isFree = !archive.Store.List(_prefix, cancellation).Except(passed).Any();
        if (isFree)
            archive.WriteClear(Name, [], cancellation);
        string? obstacle = Obstacle(passed, cancellation);
        if (obstacle is not null && isFree)
            archive.Store.Delete(Name, CancellationToken.None);
        return obstacle;
    }

    private string? Obstacle(string[] passed, CancellationToken cancellation)
    {
        string[] names = [.. archive.Store.List(_prefix, cancellation).Except(passed)];
        if (names.FirstOrDefault(name => name != Name) is { } other)
            return $"another 'tenet init' has reserved the archive for the cluster {other[_prefix.Length..]}";
        bool isUnchanged = PrefixOf(Timelines.Read(archive, cancellation).Without(cluster)) == _prefix;
        return names.Length > 0 && isUnchanged ? null : "another cluster has just begun to use the archive";
    }
}
