namespace Tenet.Foundation.Guests;

/// <summary>Whose process this is. Tenet is a guest unless one of its own programs says otherwise (docs/embedding.md).</summary>
internal static class ProcessOwner
{
    /// <summary>True in Tenet's programs. They plan with the whole heap, force collections, and end when memory runs out.</summary>
    public static bool IsTenet { get; set; }

    /// <summary>The heap that the member of the program <c>tenet</c> plans with. It changes with the container's limit, and is 0 in other programs.</summary>
    public static long HeapBytes { get; set; }
}
