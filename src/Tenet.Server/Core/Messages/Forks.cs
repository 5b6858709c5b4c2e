namespace Tenet.Server.Messages;

/// <summary>The peers that have another history (docs/spec/histories.md). Immutable.</summary>
/// <param name="ids">The peers, also those that this member does not list.</param>
/// <param name="lines">A line for each listed one, for the member's status.</param>
/// <param name="isOutnumbered">See <see cref="IsOutnumbered"/>.</param>
internal sealed class Forks(ulong[] ids, IReadOnlyList<string> lines, bool isOutnumbered)
{
    public static Forks None { get; } = new([], [], isOutnumbered: false);

    public IReadOnlyList<string> Lines => lines;

    /// <summary>True if the voters that remain are no majority. The member refuses clients then.</summary>
    public bool IsOutnumbered => isOutnumbered;

    public bool Contains(ulong id) => ids.AsSpan().Contains(id);
}
