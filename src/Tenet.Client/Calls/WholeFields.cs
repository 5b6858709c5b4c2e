using Tenet.Foundation.Binary;

namespace Tenet.Client.Calls;

/// <summary>Finds where the beginning of a protobuf message can be cut, so that both parts are messages.</summary>
internal static class WholeFields
{
    /// <summary>The bytes before the first field that is incomplete, malformed or a group. The decoder judges that field when the rest has come.</summary>
    public static int LengthOf(ReadOnlySpan<byte> bytes)
    {
        int whole = 0;
        for (ProtobufReader fields = new(bytes); fields.Next();)
            whole = fields.End;
        return whole;
    }
}
