using System.Diagnostics.CodeAnalysis;

namespace Tenet.Server.Requests;

/// <summary>Groups that take turns. A group is here while it has something that waits.</summary>
internal sealed class RoundRobin<TGroup>
    where TGroup : class, new()
{
    private readonly Dictionary<object, TGroup> _groups = [];
    private readonly Queue<object> _turns = new();

    public bool IsEmpty => _turns.Count == 0;

    /// <summary>Gets the group of a key. A new one gets its turn after all others.</summary>
    public TGroup Of(object key)
    {
        if (_groups.TryGetValue(key, out TGroup? group))
            return group;
        _turns.Enqueue(key);
        return _groups[key] = new TGroup();
    }

    /// <summary>Gets the group whose turn it is.</summary>
    public bool TryPeek([NotNullWhen(true)] out TGroup? group)
    {
        group = _turns.TryPeek(out object? key) ? _groups[key] : null;
        return group is not null;
    }

    /// <summary>Ends that group's turn.</summary>
    public void EndTurn(bool isEmpty)
    {
        object key = _turns.Dequeue();
        if (isEmpty)
            _groups.Remove(key);
        else
            _turns.Enqueue(key);
    }
}
