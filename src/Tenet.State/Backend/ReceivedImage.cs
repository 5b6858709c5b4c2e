using Tenet.Bolt;
using Tenet.Foundation;
using Tenet.Foundation.Files;

namespace Tenet.State.Backends;

/// <summary>Prepares a database that has arrived from another member, before it gets its name.</summary>
internal static class ReceivedImage
{
    /// <inheritdoc cref="CopySizes.OfImage"/>
    public static long LengthOf(ReadOnlySpan<byte> start) => CopySizes.OfImage(start);

    /// <summary>Verifies it, and adds the checksums that a member of etcd does not write, so that the apply loop need not wait for that.</summary>
    /// <exception cref="CorruptionException">It is damaged, and must not take the place of the member's own.</exception>
    public static void Protect(IFile file) => ImageFile.Verify(file, addsChecksums: true);
}
