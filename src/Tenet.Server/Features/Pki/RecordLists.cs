using Google.Protobuf.Collections;

namespace Tenet.Server.Features.Pki;

/// <summary>Changes the lists of the cluster's record.</summary>
internal static class RecordLists
{
    public static void Drop<T>(this RepeatedField<T> items, Func<T, bool> isOver)
    {
        foreach (T item in items.Where(isOver).ToArray())
            items.Remove(item);
    }
}
