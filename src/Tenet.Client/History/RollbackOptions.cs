namespace Tenet.Client;

/// <summary>Settings of a rollback. They are those of <c>tenetctl rollback</c>.</summary>
public sealed record RollbackOptions
{
    /// <summary>True to neither change nor delete keys that have a lease, such as registrations.</summary>
    public bool KeepLeased { get; init; }

    /// <summary>True to roll back the keys of locks and elections too. A holder can then lose its lock while it works.</summary>
    public bool IncludeLocks { get; init; }

    /// <summary>True to bring back keys whose lease has ended. They get no lease, and never expire.</summary>
    public bool RestoreExpired { get; init; }

    /// <summary>Confirms that Kubernetes' controllers are stopped. A plan of several keys needs that if it brings back a Kubernetes object.</summary>
    public bool ControllersStopped { get; init; }
}
