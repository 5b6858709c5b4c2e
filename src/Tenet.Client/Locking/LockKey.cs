using System.Globalization;

namespace Tenet.Client;

/// <summary>
/// The rule that tells the keys of locks, elections and semaphores from data. Such a key has a lease, and is named as <see cref="QueueRule"/>, Go's
/// client and etcd's Lock and Election services name it.
/// </summary>
/// <param name="Name">The name of the lock.</param>
/// <param name="Kind">What its owner holds or waits for.</param>
internal readonly record struct LockKey(ReadOnlyMemory<byte> Name, LockKind Kind)
{
    /// <summary>A lease has at most 16 hexadecimal digits, so a longer number is never taken for one.</summary>
    private const int LeaseDigitsMax = 16;

    public static bool Is(Protocol.Mvccpb.KeyValue? pair) => pair is not null && Of(pair.Key.Memory, pair.Lease) is not null;

    /// <returns>Null for data.</returns>
    public static LockKey? Of(ReadOnlyMemory<byte> key, long lease)
    {
        int slash = key.Span.LastIndexOf((byte)'/');
        if (lease == 0 || slash < 0)
            return null;
        ReadOnlyMemory<byte> folder = key[..slash];
        ReadOnlySpan<byte> last = key.Span[(slash + 1)..];
        if (!IsNumber(last))
            return IsLease(last, lease) ? new(folder, LockKind.Exclusive) : null;
        return Below(folder, "/read"u8, LockKind.Reader) ?? Below(folder, "/write"u8, LockKind.Writer) ?? Below(folder, "/tickets"u8, LockKind.Semaphore);
    }

    /// <summary>True for the last part of the key of a reader, a writer or a semaphore.</summary>
    public static bool IsNumber(ReadOnlySpan<byte> last) => last.Length > LeaseDigitsMax && !last.ContainsAnyExceptInRange((byte)'0', (byte)'9');

    private static bool IsLease(ReadOnlySpan<byte> last, long lease)
    {
        Span<byte> digits = stackalloc byte[LeaseDigitsMax];
        lease.TryFormat(digits, out int length, "x", CultureInfo.InvariantCulture);
        return last.SequenceEqual(digits[..length]);
    }

    private static LockKey? Below(ReadOnlyMemory<byte> folder, ReadOnlySpan<byte> ending, LockKind kind) => folder.Span.EndsWith(ending) ? new(folder[..^ending.Length], kind) : null;
}

internal enum LockKind
{
    /// <summary>A lock or an election.</summary>
    Exclusive,
    Reader,
    Writer,
    Semaphore,
}
