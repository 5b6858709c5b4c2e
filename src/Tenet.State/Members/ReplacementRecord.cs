using System.Text;
using System.Text.Json;
using Tenet.Foundation;

namespace Tenet.State.Members;

/// <summary>
/// Says that a removal is the first half of a replacement, and permits the second half (docs/spec/healing.md). It is stored as the value of the
/// removed ID, which etcd does not read.
/// </summary>
/// <param name="Successor">The member that may be added.</param>
/// <param name="Members">The number of members after the removal.</param>
/// <param name="Removed">The number of removed IDs after the removal.</param>
internal sealed record ReplacementRecord(ClusterMember Successor, int Members, int Removed)
{
    private const int FormatVersion = 1;

    /// <summary>Reads the context of a removal. Null if it names no successor: etcd ignores this context, so it may be anything.</summary>
    public static ReplacementRecord? Of(ReadOnlyMemory<byte> context, ClusterView after)
    {
        try
        {
            return context.IsEmpty ? null : new(MemberJson.ReadContext(context, "a removal").Member, after.Members.Count, after.Removed.Count);
        }
        catch (CorruptionException)
        {
            return null;
        }
    }

    /// <summary>Reads a stored value; null for an ordinary removal.</summary>
    public static ReplacementRecord? Read(ReadOnlySpan<byte> value)
    {
        if (!value.StartsWith("{"u8))
            return null;
        try
        {
            using JsonDocument document = JsonDocument.Parse(value.ToArray());
            JsonElement root = document.RootElement;
            if (root.GetProperty("version").GetInt32() != FormatVersion)
                return null;
            ClusterMember successor = MemberJson.ReadContext(Encoding.UTF8.GetBytes(root.GetProperty("successor").GetRawText()), "a removed ID").Member;
            return new ReplacementRecord(successor, root.GetProperty("members").GetInt32(), root.GetProperty("removed").GetInt32());
        }
        catch (Exception malformed) when (malformed is JsonException or InvalidOperationException or FormatException or KeyNotFoundException or CorruptionException)
        {
            return null;
        }
    }

    /// <summary>True until any member is added or removed. The counts show that also in a database that etcd has changed meanwhile.</summary>
    public bool IsOpenIn(ClusterView cluster) => cluster.Members.Count == Members && cluster.Removed.Count == Removed;

    public byte[] ToBytes() => new GoJson().BeginObject()
        .Name("version").Number(FormatVersion)
        .Name("members").Number((ulong)Members)
        .Name("removed").Number((ulong)Removed)
        .Name("successor").Raw(Encoding.UTF8.GetString(MemberJson.Write(Successor)))
        .EndObject().ToBytes();
}
