using Tenet.Protocol.Tenetpb;

namespace Tenet.App.Machines;

/// <summary>What a machine knows after one round of questions. All answers are authenticated.</summary>
/// <param name="Own">Its record before the round.</param>
/// <param name="Stored">Its last verdict.</param>
internal sealed record Evidence(ClusterRecord Own, Verdict Stored)
{
    public bool HasLeader { get; init; }

    /// <inheritdoc cref="LastLeader.IsRecent"/>
    public bool HadLeader { get; init; }

    /// <summary>True if the member is about to start with <c>force-new-cluster</c>.</summary>
    public bool WouldForce { get; init; }

    /// <summary>Where another process is this machine's member; null if none is.</summary>
    public string? Original { get; init; }

    /// <summary>The answers of machines of the same cluster.</summary>
    public IReadOnlyList<Answer> Peers { get; init; } = [];

    /// <summary>Where machines of other clusters with this CA have answered.</summary>
    public IReadOnlyList<string> RivalUrls { get; init; } = [];

    /// <summary>The clusters that descend from this one.</summary>
    public IReadOnlyList<Successor> Successors { get; init; } = [];
}

/// <summary>The answer of a machine.</summary>
/// <param name="Url">Where it was asked.</param>
/// <param name="Key">The key that it has shown.</param>
/// <param name="Process">The number of its process; 0 for an older version.</param>
/// <param name="Response">What it has said.</param>
internal sealed record Answer(string Url, string Key, ulong Process, JoinResponse Response)
{
    /// <summary>False if only the old CA vouches for it. Whoever has stolen that CA's key must not pass for a peer, or stop a cluster.</summary>
    public bool IsCurrent { get; init; } = true;

    /// <summary>True if its member is connected to this machine's.</summary>
    public bool IsConnected { get; init; }

    public ulong Revision => Response.Record?.Revision ?? 0;

    public IReadOnlyList<RecordedSuccession> Successions => [.. Response.Successions.Select(static sent => sent.Succession ?? new())];

    /// <summary>True if its record has the machine that has asked.</summary>
    public bool KnowsCaller => Response.Record?.Ca is not null;

    /// <summary>True if it has said that it has a leader.</summary>
    public bool Serves => Response is { Machine: not null, IsWaiting: false };
}

/// <summary>A later cluster.</summary>
/// <param name="Succession">The first one that it has and this cluster lacks. Those that follow stand and fall with it.</param>
/// <param name="Known">What this machine has decided about it before.</param>
internal sealed record Successor(RecordedSuccession Succession, Beside Known)
{
    /// <summary>True if this machine has found its notice in its own archive.</summary>
    public bool HasContinuedArchive { get; init; }

    /// <summary>Its peer URL if it is no restore, but this cluster's only machine after a move.</summary>
    public string? MovedTo { get; init; }
}
