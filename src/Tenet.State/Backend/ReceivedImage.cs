using Tenet.Bolt;
using Tenet.Foundation;
using Tenet.Foundation.Files;

namespace Tenet.State.Backends;

/// <summary>Prepares a database that has arrived from another member, before it gets its name.</summary>
internal static class ReceivedImage
{
    /// <inheritdoc cref="CopySizes.OfImage"/>
    public static long LengthOf(ReadOnlySpan<byte> start) => CopySizes.OfImage(start);

    /// <summary>Adds the checksums that a member of etcd does not write.</summary>
    public static void Protect(IFile file)
    {
        try
        {
            MissingChecksums.Add(file);
        }
        catch (CorruptionException)
        {
            // Whoever opens the file finds the same damage, and knows what to do about it.
        }
    }
}
