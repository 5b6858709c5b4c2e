using Google.Protobuf;
using Tenet.Foundation.Randomness;

namespace Tenet.Soak.Load;

/// <summary>The keys and values of the load.</summary>
internal static class Keys
{
    /// <summary>Keys that only <c>tenetctl</c> writes. Its calls are not recorded.</summary>
    public const string OfTools = "/tools/";

    /// <summary>Of a pod's size, and so many that the archive cannot compress them away.</summary>
    private static readonly ByteString[] s_large = [.. Enumerable.Range(0, 256).Select(static seed => RandomBytes((ulong)seed, 15_000))];

    private static long s_values;

    public static ByteString Of(string name) => ByteString.CopyFromUtf8("/soak/" + name);

    public static ByteString NewValue() => ByteString.CopyFromUtf8($"value {Interlocked.Increment(ref s_values)}");

    public static ByteString LargeValue(SeededRandom random) => s_large[random.Next(s_large.Length)];

    private static ByteString RandomBytes(ulong seed, int length)
    {
        byte[] bytes = new byte[length];
        new SeededRandom(seed).Fill(bytes);
        return ByteString.CopyFrom(bytes);
    }
}
