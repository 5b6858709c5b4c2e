using Tenet.Protocol.Errors;

namespace Tenet.Server.Messages;

/// <summary>What any part may know about the soundness of the member's data. Only the healing decides. Any thread.</summary>
internal interface IHealing
{
    /// <summary>The state, and what it waits for.</summary>
    HealingStep Step { get; }

    /// <summary>False if the member's state may be wrong. It votes, but answers no client and no question about keys or leases.</summary>
    bool Serves { get; }

    /// <summary>What callers are told while it does not serve.</summary>
    EtcdError Refusal { get; }

    LogHealth Log { get; }

    DatabaseHealth Database { get; }
}

/// <summary>A state of the healing.</summary>
/// <param name="State">The state.</param>
/// <param name="Next">What it waits for, or what the operator has to do.</param>
internal sealed record HealingStep(HealingState State, string Next);
