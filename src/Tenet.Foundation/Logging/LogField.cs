namespace Tenet.Foundation.Logging;

/// <summary>
/// A named value of a log line. Values are strings, numbers, booleans, <see cref="TimeSpan"/> (in Go's format), <see
/// cref="DateTimeOffset"/>, lists of strings, or exceptions (their message).
/// </summary>
/// <param name="Name">The key, in etcd's spelling (<c>local-member-id</c>).</param>
/// <param name="Value">The value.</param>
public readonly record struct LogField(string Name, object? Value)
{
    /// <summary>A member, as etcd prints its id.</summary>
    public LogField(string name, MemberId id)
        : this(name, id.ToString())
    {
    }
}
