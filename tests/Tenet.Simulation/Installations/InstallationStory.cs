using Tenet.Foundation.Randomness;
using Tenet.Simulation.Planted;
using Tenet.Simulation.Worlds;

namespace Tenet.Simulation.Installations;

/// <summary>The life of one installation. Every tenth seed takes the usual steps without faults; the others draw their steps and mix them with faults.</summary>
internal sealed class InstallationStory
{
    private static readonly int[] Sizes = [1, 3, 3, 3, 5];
    private static readonly int[] UsualSizes = [3, 5, 3, 5, 3, 1, 3];

    private readonly Installation _site;
    private readonly SeededRandom _random;
    private readonly Owner _owner;

    public InstallationStory(ulong seed, Action<string>? echo, Func<PlantedBug>? planted)
    {
        _site = new Installation(seed, echo, planted);
        _random = new SeededRandom(seed ^ 0x73_746f_7279);
        _owner = new Owner(_site, _random.Fork());
    }

    public World World => _site.World;

    public IReadOnlyList<string> Steps => _owner.Steps;

    private SimMember Any => World.PickForClient(_random);

    public void Run()
    {
        if (_random.Chance(0.6))
            _site.Plane.UseEmptyArchive();
        if (_random.Chance(0.6))
            _owner.ChangeUsers();
        _site.Ledger.Begin();
        if (World.Plan.Seed % 10 == 0)
            TakeUsualSteps();
        else
            TakeRandomSteps();
        World.Load.ThrowIfFailed();
    }

    private void TakeUsualSteps()
    {
        Action[] steps =
        [
            Resize,
            .. UsualSizes.Select(size => (Action)(() => _owner.Resize(size))),
            ChangeUsers, LoseOne, LoseTwo, () => _owner.RemoveByHand(Any), LoseAll, LoseAll,
        ];
        foreach (Action step in steps)
        {
            step();
            _owner.Settle();
        }
    }

    private void TakeRandomSteps()
    {
        Action[] steps = [Resize, Resize, Resize, Resize, ChangeUsers, LoseOne, LoseOne, LoseTwo, LoseAll, ReplaceByHand, AddLearner];
        Action[] Draw(int count) => [.. Enumerable.Range(0, count).Select(_ => steps[_random.Next(steps.Length)])];
        GoThrough([Resize, .. Draw(_random.Chance(0.3) ? 1 : 0)]);
        for (int left = _random.Next(2, 5); left > 0; left--)
            GoThrough(_site.Plane.Archive is not null && _random.Chance(0.15) ? [_owner.LoseAllButArchive] : Draw(_random.Next(1, 4)));
    }

    private void GoThrough(Action[] steps)
    {
        if (_random.Chance(0.7))
            _owner.BeginTroubles();
        foreach (Action step in steps)
        {
            step();
            _site.Pass(20 * _random.NextDouble() * _random.NextDouble());
        }

        _owner.Settle();
    }

    private void Resize() => _owner.Resize(Sizes[_random.Next(Sizes.Length)]);

    private void LoseOne() => _owner.LoseDisks(Any);

    private void LoseTwo() => _owner.LoseDisks([.. _site.Planned.OrderBy(_ => _random.NextDouble()).Take(2)]);

    private void LoseAll() => _owner.LoseDisks(_site.Planned);

    private void AddLearner() => _owner.AddByHand(World.Members[_random.Next(ControlPlane.Machines)], isLearner: true);

    private void ChangeUsers()
    {
        if (_site.Plane.Users is not null)
            _owner.ChangeUsers();
    }

    /// <summary>etcd's runbook, of which the owner may leave out the later steps.</summary>
    private void ReplaceByHand()
    {
        SimMember machine = Any;
        _owner.RemoveByHand(machine);
        if (_random.Chance(0.3))
            _owner.LoseDisks(machine);
        if (_random.Chance(0.5))
            _owner.AddByHand(machine, isLearner: _random.Chance(0.5));
    }
}
