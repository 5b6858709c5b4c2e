using Tenet.Foundation;

namespace Tenet.Server.Healing;

/// <summary>One thing that a running member may have to do about its data. The <see cref="HealingLoop"/> repeats it for as long as it is needed.</summary>
internal interface IHealingTask
{
    /// <summary>Read at every turn of the loop, so it must be cheap.</summary>
    bool IsNeeded { get; }

    /// <summary>The state in which it begins; null keeps the present one.</summary>
    HealingState? FirstState { get; }

    /// <summary>The pauses between its attempts.</summary>
    Backoff Pace { get; }

    /// <summary>Makes one attempt. A refusal ends only the attempt. Any other exception stops the member.</summary>
    Task RunAsync();
}

/// <summary>What a task looks after, the most urgent first.</summary>
internal enum HealingRank
{
    Removal,
    Log,
    Id,
    Database,
    Alarm,
    Strangers,
    Routine,
}
