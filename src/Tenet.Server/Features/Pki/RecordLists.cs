using Google.Protobuf.Collections;

namespace Tenet.Server.Features.Pki;

/// <summary>Changes the lists of the cluster's record.</summary>
internal static class RecordLists
{
    /// <returns>The dropped items.</returns>
    public static T[] Drop<T>(this RepeatedField<T> items, Func<T, bool> isOver)
    {
        ILookup<bool, T> sorted = items.ToLookup(isOver);
        items.Clear();
        items.AddRange(sorted[false]);
        return [.. sorted[true]];
    }
}
