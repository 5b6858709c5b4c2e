using Google.Protobuf;
using Pair = Tenet.Protocol.Mvccpb.KeyValue;

namespace Tenet.Client.Past.Changes;

/// <summary>How one key differs between two states.</summary>
/// <param name="Before">The key in the first state; null if it does not exist there.</param>
/// <param name="After">The key in the second state; null if it does not exist there.</param>
internal readonly record struct Change(Pair? Before, Pair? After)
{
    /// <summary>True if it is written in one transaction with the change before it, or neither is. The halves of a move are tied.</summary>
    public bool IsTied { get; init; }

    /// <summary>True if it is known to delete the key or to shorten its value. A plan knows that also after it has dropped the live value.</summary>
    public bool FreesSpace { get; init; }

    public ByteString Key => (After ?? Before)!.Key;

    public ChangeKind Kind => AreEqual(Before, After) ? ChangeKind.Equal : WrittenKind;

    /// <summary>The kind of a key that is known to differ. Its values may have been dropped.</summary>
    public ChangeKind WrittenKind => (Before, After) switch
    {
        (null, _) => ChangeKind.Create,
        (_, null) => ChangeKind.Delete,
        _ => ChangeKind.Change,
    };

    /// <summary>Compares what a client can write: existence, value and lease.</summary>
    public static bool AreEqual(Pair? one, Pair? other) => one?.Value == other?.Value && one?.Lease == other?.Lease;
}

internal enum ChangeKind
{
    Create,
    Change,
    Delete,
    Equal,
}
