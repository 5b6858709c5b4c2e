namespace Tenet.Reference.Tests.Friends;

/// <summary>A line of eng/Friends.txt: the friend may use the owner's internals in one namespace.</summary>
internal sealed record Grant(string Owner, string Friend, string Namespace)
{
    /// <summary>Returns null for a malformed line. The build ignores an indented line, so that is malformed too.</summary>
    public static Grant? Parse(string line) =>
        !line.StartsWith(' ') && line.Split(' ', StringSplitOptions.RemoveEmptyEntries) is [string owner, string friend, string space] ? new(owner, friend, space) : null;

    public override string ToString() => $"{Owner,-18} {Friend,-18} {Namespace}";
}
