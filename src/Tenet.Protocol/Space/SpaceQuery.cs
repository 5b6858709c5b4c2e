using Google.Protobuf;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Protocol.Space;

/// <summary>A <see cref="SpaceRequest"/> with its defaults. Its limits bound the memory of a count, whatever the keys are.</summary>
internal sealed record SpaceQuery(ByteString Prefix, ByteString Separator, int Depth, bool IsDepthAutomatic, int Limit)
{
    public const int DepthMax = 8;
    public const int LimitDefault = 20;
    public const int LimitMax = 1_000;
    public const int SeparatorBytesMax = 16;

    /// <summary>A longer key is cut, and later separators in it end no segment.</summary>
    public const int NameBytesMax = 1_024;

    private const int RowBytes = 160;

    /// <summary>The most memory that the rows take.</summary>
    public long MemoryMax => (2L * Depth + 2) * Limit * (NameBytesMax + RowBytes);

    /// <summary>Says what is wrong with a request; null if nothing is.</summary>
    public static string? ProblemOf(SpaceRequest request) => request switch
    {
        { Depth: < 0 or > DepthMax } => $"the depth must be between 1 and {DepthMax}",
        { Limit: < 0 } => "the limit must not be negative",
        { Prefix.Length: > NameBytesMax } => $"the prefix must not be longer than {NameBytesMax} bytes",
        { Separator.Length: > SeparatorBytesMax } => $"the separator must not be longer than {SeparatorBytesMax} bytes",
        _ => null,
    };

    /// <summary>Reads a request that has no problem.</summary>
    public static SpaceQuery Of(SpaceRequest request) => new(
        request.Prefix,
        request.Separator.IsEmpty ? ByteString.CopyFromUtf8("/") : request.Separator,
        Math.Max(1, request.Depth),
        request.IsDepthAutomatic,
        request.Limit == 0 ? LimitDefault : Math.Min(request.Limit, LimitMax));
}
