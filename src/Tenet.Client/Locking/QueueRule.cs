using System.Globalization;
using Google.Protobuf;

namespace Tenet.Client;

/// <summary>
/// The waiting rule of a queue: a client has its turn when fewer than <see cref="Places"/> keys of <see cref="Ahead"/> are older than its own. The
/// keys are those of Go's <c>concurrency</c> and <c>recipes</c> packages, so clients of both wait for each other.
/// </summary>
internal sealed class QueueRule
{
    private readonly ByteString _own;
    private readonly ByteString[] _ahead;
    private readonly bool _isNumbered;

    /// <param name="name">The name of the lock.</param>
    /// <param name="own">The text between the name and the number of the client's own key.</param>
    /// <param name="ahead">The same for the keys that it waits for, in key order.</param>
    private QueueRule(string name, string own, params string[] ahead)
    {
        Name = name;
        _isNumbered = own.Length > 1;
        _own = Bytes.Of(name + own);
        _ahead = [.. ahead.Select(folder => Bytes.Of(name + folder))];
        KeyRange last = KeyRange.Prefix(_ahead[^1]);
        Ahead = _ahead.Length == 1 ? last : KeyRange.Between(_ahead[0].Memory, last.End.Memory);
    }

    public string Name { get; }

    /// <summary>The range with the keys that are waited for. It may have other keys too: see <see cref="Counts"/>.</summary>
    public KeyRange Ahead { get; }

    /// <summary>How many clients can have their turn at the same time.</summary>
    public int Places { get; private init; } = 1;

    /// <summary>One client at a time: a lock or an election.</summary>
    public static QueueRule Exclusive(string name) => new(name, "/", "/");

    /// <summary>Readers wait for older writers.</summary>
    public static QueueRule Reader(string name) => new(name, "/read/", "/write/");

    /// <summary>Writers wait for all older readers and writers.</summary>
    public static QueueRule Writer(string name) => new(name, "/write/", "/read/", "/write/");

    /// <summary>A number of clients at a time.</summary>
    public static QueueRule Semaphore(string name, int places) => new(name, "/tickets/", "/tickets/") { Places = places };

    /// <summary>The key of a client with this lease.</summary>
    public ByteString KeyOf(long lease) =>
        ByteString.CopyFrom([.. _own.Span, .. Bytes.Of(lease.ToString(_isNumbered ? "D19" : "x", CultureInfo.InvariantCulture)).Span]);

    /// <summary>
    /// True if the key belongs to a client that is waited for. Data without a lease does not, nor do the keys of <c>name/other</c>.
    /// </summary>
    public bool Counts(KeyValue item)
    {
        ReadOnlySpan<byte> key = item.Key.Span;
        int end = key.LastIndexOf((byte)'/') + 1;
        if (item.LeaseId == 0 || LockKey.IsNumber(key[end..]) != _isNumbered)
            return false;
        foreach (ByteString folder in _ahead)
        {
            if (folder.Span.SequenceEqual(key[..end]))
                return true;
        }

        return false;
    }
}
