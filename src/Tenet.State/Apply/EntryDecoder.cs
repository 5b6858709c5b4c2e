using System.Globalization;
using Google.Protobuf;
using Tenet.Foundation;
using Tenet.Foundation.Binary;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Membershippb;
using Tenet.State.Members;

namespace Tenet.State.Apply;

/// <summary>
/// Decodes the content of a normal entry (docs/spec/consensus.md, 5.2): nothing, a replicated request, or a v2 request of a member up to
/// 3.5, alone or inside a replicated request.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class EntryDecoder
{
    /// <summary>
    /// The maximum nesting of messages in an entry. It is higher than for requests, because members of etcd with a larger --max-txn-ops
    /// accept deeper ones; the smallest stack of a thread, 1.5 MB, is sufficient to execute them.
    /// </summary>
    private const int NestingMax = 1_600;

    private const int MethodField = 2;

    private const string MembersPath = "/0/members/";
    private const string AttributesSuffix = "/attributes";
    private const string VersionPath = "/0/version";
    private const int HexIdLengthMax = 16;

    /// <summary>
    /// Gets the request of an entry; null for the empty entry of a new leader, and for v2 requests without an effect on this version (SYNC,
    /// which expires v2 keys, and QGET).
    /// </summary>
    /// <param name="data">The entry's data. No reference to it is kept.</param>
    /// <param name="index">The entry's index, for messages.</param>
    /// <exception cref="UnsupportedEntryException">The entry is not a request, or a v2 request that writes to the v2 store.</exception>
    public static InternalRaftRequest? Decode(ReadOnlySpan<byte> data, ulong index)
    {
        if (data.IsEmpty)
            return null;

        try
        {
            // Field 2 is the method in a v2 request, and may be a whole v2 request in a replicated request of 3.5. Parsing alone cannot distinguish
            // them: a SYNC request also parses as a replicated one.
            if (!TryFindMethodField(data, out ReadOnlySpan<byte> field))
                return InternalRaftRequest.Parser.ParseChecked(data, NestingMax);
            return Translate(Request.Parser.ParseChecked(IsMethod(field) ? data : field), index);
        }
        catch (InvalidProtocolBufferException failure)
        {
            throw new UnsupportedEntryException(index, $"its data is not a request, or one that is nested deeper than {NestingMax} messages", failure);
        }
    }

    /// <summary><see cref="Decode"/> for a busy heap: the parser copies each value into an array, which the runtime can refuse at first.</summary>
    internal static InternalRaftRequest? DecodeWithRetry(ReadOnlyMemory<byte> data, ulong index) =>
        LargeArrays.Create((data, index), static entry => Decode(entry.data.Span, entry.index));

    /// <summary><see cref="DecodeWithRetry"/> for data that never changes. The values of usual writes refer to it.</summary>
    internal static InternalRaftRequest? DecodeInPlace(ReadOnlyMemory<byte> data, ulong index) =>
        PutEntry.Read(data) ?? LargeArrays.Create(data, WriteEntry.Read) ?? DecodeWithRetry(data, index);

    /// <summary>True if an entry is a v2 request, alone or inside a replicated request. Members from 3.7 on cannot read it.</summary>
    public static bool IsVersion2(ReadOnlySpan<byte> data) => TryFindMethodField(data, out _);

    /// <summary>The ID under which a client may wait for the result; 0 if there is none.</summary>
    public static ulong RequestId(InternalRaftRequest request) => request.ID != 0 ? request.ID : request.Header?.ID ?? 0;

    private static bool IsMethod(ReadOnlySpan<byte> field) =>
        field.SequenceEqual("PUT"u8) || field.SequenceEqual("POST"u8) || field.SequenceEqual("DELETE"u8) || field.SequenceEqual("QGET"u8) || field.SequenceEqual("SYNC"u8);

    private static InternalRaftRequest? Translate(Request request, ulong index)
    {
        if (request.Method is "SYNC" or "QGET")
            return null;
        if (request.Method == "PUT" && request.Path == VersionPath)
        {
            return new InternalRaftRequest
            {
                Header = new RequestHeader { ID = request.ID },
                ClusterVersionSet = new ClusterVersionSetRequest { Ver = request.Val },
            };
        }

        if (request.Method != "PUT" || !TryReadMember(request.Path, out ulong member))
            throw new UnsupportedEntryException(index, $"it is a v2 request, {request.Method} {request.Path}, and the v2 store is not supported");
        return new InternalRaftRequest
        {
            Header = new RequestHeader { ID = request.ID },
            ClusterMemberAttrSet = new ClusterMemberAttrSetRequest { MemberID = member, MemberAttributes = ReadAttributes(request.Val, index) },
        };
    }

    private static Attributes ReadAttributes(string json, ulong index)
    {
        try
        {
            (string name, IReadOnlyList<string> clientUrls) = MemberJson.ReadAttributes(json, $"entry {index}");
            return new Attributes { Name = name, ClientUrls = { clientUrls } };
        }
        catch (CorruptionException failure)
        {
            throw new UnsupportedEntryException(index, $"it sets attributes of a member that are not JSON: {json}", failure);
        }
    }

    private static bool TryReadMember(string path, out ulong member)
    {
        member = 0;
        if (!path.StartsWith(MembersPath, StringComparison.Ordinal) || !path.EndsWith(AttributesSuffix, StringComparison.Ordinal))
            return false;
        int length = path.Length - MembersPath.Length - AttributesSuffix.Length;
        return length is > 0 and <= HexIdLengthMax
            && ulong.TryParse(path.AsSpan(MembersPath.Length, length), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out member);
    }

    /// <summary>Finds the outermost field 2 if it contains bytes. Malformed data has none; parsing it gives the reason.</summary>
    private static bool TryFindMethodField(ReadOnlySpan<byte> data, out ReadOnlySpan<byte> field)
    {
        field = default;
        for (ProtobufReader fields = new(data); fields.Next();)
        {
            if (fields is { Field: MethodField, HoldsBytes: true })
            {
                field = fields.Bytes;
                return true;
            }
        }

        return false;
    }
}
