using Tenet.Archive;

namespace Tenet.Offline.Archives;

/// <summary>Sorts the objects after a fork into histories. Two objects are on one side if they make the same claim about an entry after the fork.</summary>
internal sealed class ForkSides
{
    private readonly List<(ObjectName Name, IReadOnlyList<HistoryClaim> Claims)> _objects = [];
    private ulong? _common;

    public void Add(ObjectName name, IReadOnlyList<HistoryClaim> claims) => _objects.Add((name, claims));

    /// <param name="common">The last entry that both sides may have in common.</param>
    /// <returns>True for the first fork.</returns>
    public bool NoteFork(ulong common)
    {
        bool isFirst = _common is null;
        _common = Math.Min(_common ?? common, common);
        return isFirst;
    }

    /// <summary>The objects of each side; none without a fork.</summary>
    public IReadOnlyList<IReadOnlyList<ObjectName>> Sides()
    {
        Dictionary<HistoryClaim, int> firstWith = [];
        int[] leaders = [.. Enumerable.Range(0, _objects.Count)];
        int[] afterFork = Array.FindAll(leaders, number => _objects[number].Name.Last.Index > _common);
        foreach (int number in afterFork)
        {
            foreach (HistoryClaim claim in _objects[number].Claims.Where(claim => claim.Index > _common && !firstWith.TryAdd(claim, number)))
                leaders[LeaderOf(leaders, number)] = LeaderOf(leaders, firstWith[claim]);
        }

        return [.. afterFork.GroupBy(number => LeaderOf(leaders, number)).Select(side => side.Select(number => _objects[number].Name).ToList())];
    }

    private static int LeaderOf(int[] leaders, int number)
    {
        while (leaders[number] != number)
        {
            leaders[number] = leaders[leaders[number]];
            number = leaders[number];
        }

        return number;
    }
}
