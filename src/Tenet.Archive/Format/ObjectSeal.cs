using System.Text;
using System.Text.Json;
using Tenet.Foundation.Checksums;

namespace Tenet.Archive;

/// <summary>The header of an encrypted object (docs/spec/archive.md, 3). Its <see cref="ObjectHeader"/> is encrypted with the body.</summary>
/// <param name="KeyId">Names the key without disclosing it.</param>
/// <param name="Salt">Makes the object's own key different from all others.</param>
/// <param name="KeyIdCrc">Tells a damaged ID from that of an unknown key, before the whole object has been read.</param>
internal sealed record ObjectSeal(string KeyId, byte[] Salt, uint KeyIdCrc)
{
    /// <summary>The version of encrypted objects, and the latest that can be read.</summary>
    public const int Version = 2;

    public bool IsIntact => KeyIdCrc == CrcOf(KeyId);

    public static uint CrcOf(string keyId) => Crc32C.Compute(Encoding.UTF8.GetBytes(keyId));

    public static ObjectSeal Read(JsonElement json) =>
        new(json.GetProperty("key").GetString() ?? "", json.GetProperty("salt").GetBytesFromBase64(), json.GetProperty("keyCrc").GetUInt32());

    public byte[] ToJson() => Encoding.UTF8.GetBytes(FormattableString.Invariant(
        $$"""{"version":{{Version}},"key":"{{KeyId}}","keyCrc":{{KeyIdCrc}},"salt":"{{Convert.ToBase64String(Salt)}}"}"""));
}
