namespace Tenet.Soak.Steps;

/// <summary>A fault or an operator's task. It begins with a cluster that is well, and takes its fault away before it ends.</summary>
/// <param name="Name">What the log calls it.</param>
/// <param name="RunAsync">Gets the leader.</param>
internal sealed record Step(string Name, Func<Machines.Machine, Task> RunAsync);
