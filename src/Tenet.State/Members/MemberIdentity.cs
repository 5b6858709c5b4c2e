using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using Tenet.Foundation.Hashes;

namespace Tenet.State.Members;

/// <summary>Computes the IDs of members and clusters (docs/spec/consensus.md, 6.1). Names do not influence them.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class MemberIdentity
{
    /// <summary>Computes the ID of a member.</summary>
    /// <param name="peerUrls">The peer URLs as they are printed, in any order.</param>
    /// <param name="token">The initial cluster token; empty for a member that is added at run time.</param>
    /// <param name="addedAtUnixSeconds">The time when a member is added to a running cluster; null for members of a new cluster.</param>
    public static ulong MemberId(IEnumerable<string> peerUrls, string token, long? addedAtUnixSeconds = null)
    {
        StringBuilder text = new();
        foreach (string url in peerUrls.Order(StringComparer.Ordinal))
            text.Append(url);
        text.Append(token);
        if (addedAtUnixSeconds is { } seconds)
            text.Append(seconds.ToString(CultureInfo.InvariantCulture));
        return FirstEightBytes(Encoding.UTF8.GetBytes(text.ToString()));
    }

    /// <summary>Computes the ID of the cluster with these members.</summary>
    public static ulong ClusterId(IEnumerable<ulong> memberIds)
    {
        ulong[] ids = [.. memberIds.Order()];
        var bytes = new byte[ids.Length * sizeof(ulong)];
        for (int i = 0; i < ids.Length; i++)
            BinaryPrimitives.WriteUInt64BigEndian(bytes.AsSpan(i * sizeof(ulong)), ids[i]);
        return FirstEightBytes(bytes);
    }

    private static ulong FirstEightBytes(ReadOnlySpan<byte> content) => BinaryPrimitives.ReadUInt64BigEndian(Sha1.Of(content));
}
