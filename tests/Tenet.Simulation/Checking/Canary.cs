using Google.Protobuf;
using Tenet.Foundation;
using Tenet.Protocol.Etcdserverpb;
using Tenet.State.Mvcc;
using Member = Tenet.Server.Member;

namespace Tenet.Simulation.Checking;

/// <summary>A key that is written once and that no client reads. A member can have a wrong value of it without giving a wrong answer.</summary>
internal static class Canary
{
    private static readonly ByteString Key = ByteString.CopyFromUtf8("z");

    public static ReadOnlySpan<byte> Right => "canary-1"u8;

    public static ReadOnlySpan<byte> Wrong => "canary-9"u8;

    /// <summary>The value is so long that the bucket of keys has pages of its own.</summary>
    public static PutRequest Put => new() { Key = Key, Value = ByteString.CopyFrom([.. Right, .. Enumerable.Repeat((byte)'.', 1_200)]) };

    /// <summary>Null if the member cannot read the value, or has not got it yet.</summary>
    public static bool? IsWrongAt(Member member)
    {
        try
        {
            using RangeResult result = member.Engine.Data.Executor.Range(new RangeRequest { Key = Key }).Response!;
            return result.ToResponse().Kvs is [var found] ? found.Value.Span.StartsWith(Wrong) : null;
        }
        catch (CorruptionException)
        {
            return null;
        }
    }
}
