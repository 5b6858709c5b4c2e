using Google.Protobuf;

namespace Tenet.Server.Features.Usage;

/// <summary>The pages that the current versions of keys need at one time, in bytes.</summary>
/// <param name="Bytes">For all keys.</param>
/// <param name="Prefixes">For the largest prefixes.</param>
/// <param name="UnlistedMax">The most that any other prefix has.</param>
internal sealed record LiveSample(long Bytes, IReadOnlyDictionary<ByteString, long> Prefixes, long UnlistedMax)
{
    /// <summary>An unlisted prefix counts as large as it can be, so that entering the list is not taken for growth.</summary>
    public long BytesOf(ByteString prefix) => Prefixes.GetValueOrDefault(prefix, UnlistedMax);
}
