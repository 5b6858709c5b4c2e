using Tenet.Protocol.Tenetpb;

namespace Tenet.App.Machines;

/// <summary>What a machine knows after one round of questions. All answers are authenticated.</summary>
/// <param name="Own">Its record before the round.</param>
/// <param name="Stored">Its last verdict.</param>
internal sealed record Evidence(ClusterRecord Own, Verdict Stored)
{
    public bool HasLeader { get; init; }

    /// <summary>Where another process is this machine's member; null if none is.</summary>
    public string? Original { get; init; }

    /// <summary>The answers of machines that have the same successions.</summary>
    public IReadOnlyList<Answer> Peers { get; init; } = [];

    /// <summary>What is known about clusters that have others.</summary>
    public IReadOnlyList<Dispute> Disputes { get; init; } = [];
}

/// <summary>The answer of a machine.</summary>
/// <param name="Url">Where it was asked.</param>
/// <param name="Key">The key that it has shown.</param>
/// <param name="Process">The number of its process; 0 for an older version.</param>
/// <param name="Response">What it has said.</param>
internal sealed record Answer(string Url, string Key, ulong Process, JoinResponse Response)
{
    /// <summary>False if only the old CA vouches for it. Whoever has stolen that CA's key must not pass for a peer.</summary>
    public bool IsCurrent { get; init; } = true;

    /// <summary>True if its member is connected to this machine's.</summary>
    public bool IsConnected { get; init; }

    public ulong Revision => Response.Record?.Revision ?? 0;

    /// <summary>True if its record has the machine that has asked.</summary>
    public bool KnowsCaller => Response.Record?.Ca is not null;
}

/// <summary>Two clusters of one identity.</summary>
/// <param name="Theirs">The first succession that only the other has; null if this one descends from it.</param>
/// <param name="Ours">The first that only this one has; null if the other descends from it.</param>
/// <param name="Source">Null if a peer has passed the claim on, or if it was stored.</param>
internal sealed record Dispute(Claim? Theirs, Claim? Ours, Answer? Source)
{
    /// <summary>What the machines of the earlier cluster say about the claim of the later one.</summary>
    public IReadOnlyList<Testimony> Testimonies { get; init; } = [];

    public bool IsOursLater => Theirs is null || Ours?.LocalMillis > Theirs.LocalMillis;
}
