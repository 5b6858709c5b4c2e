using System.Reflection;

namespace Tenet.State.Tests.Mvcc;

/// <summary>Measures an object and all that it refers to. The size of the whole heap would not do: pools and the test runner free memory at any time.</summary>
internal static class HeapSize
{
    private const BindingFlags AllFields = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    private static readonly Func<object, object> Clone = typeof(object).GetMethod(nameof(MemberwiseClone), AllFields)!.CreateDelegate<Func<object, object>>();

    public static long Of(object root)
    {
        HashSet<object> seen = new(ReferenceEqualityComparer.Instance) { root };
        Stack<object> open = new([root]);
        long bytes = 0;
        while (open.TryPop(out object? each))
        {
            bytes += Shallow(each);
            foreach (object next in References(each).Where(IsCounted).Where(seen.Add))
                open.Push(next);
        }

        return bytes;
    }

    /// <summary>A file or a lock must not be copied, because the finalizer of the copy would close its handle.</summary>
    private static bool IsCounted(object value) => value is not (IDisposable or Delegate or Lock);

    private static long Shallow(object value)
    {
        Func<object, object> clone = Clone;
        long before = GC.GetAllocatedBytesForCurrentThread();
        GC.KeepAlive(value is string text ? new string(text.AsSpan()) : clone(value));
        return GC.GetAllocatedBytesForCurrentThread() - before;
    }

    private static IEnumerable<object> References(object value)
    {
        Type type = value.GetType();
        if ((type.GetElementType() ?? type).IsPrimitive)
            return [];
        IEnumerable<object> parts = value is Array array ? array.OfType<object>() : type.GetFields(AllFields).Select(field => field.GetValue(value)).OfType<object>();
        return parts.SelectMany(static part => part is ValueType ? References(part) : [part]);
    }
}
