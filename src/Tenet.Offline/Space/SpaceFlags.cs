using Google.Protobuf;
using Tenet.CommandLine;
using Tenet.Protocol.Space;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Offline.Space;

/// <summary>The flags of <c>usage</c> in both tools.</summary>
internal sealed class SpaceFlags
{
    public const string Columns = """
        LIVE is the size of the current versions of keys, with their names. HISTORY is that of older versions and deletions, which a
        compaction frees. WRITES counts puts and deletions since the last compaction. Names with unusual bytes are quoted, as in "a\x00b".
        """;

    private const int AutomaticDepthMax = 3;
    private const string BySize = "size";
    private const string ByWrites = "writes";

    private readonly Flag<long> _depth;
    private readonly Flag<long> _limit;
    private readonly Flag<string> _separator;
    private readonly Flag<string> _sort;

    public SpaceFlags(FlagSet flags)
    {
        _depth = flags.Integer("depth", 0, "number of segments after the prefix in a row (default 1, and more while one prefix has nearly all keys)");
        _limit = flags.Integer("limit", 10, $"maximum number of rows in each table, up to {SpaceQuery.LimitMax}");
        _separator = flags.Text("separator", "/", "text that ends a segment of a key");
        _sort = flags.Text("sort", BySize, $"order of the prefixes ({BySize}, {ByWrites})");
        _sort.Words = [BySize, ByWrites];
    }

    public bool IsByWrites => _sort.Value == ByWrites;

    /// <exception cref="CommandException">A flag or the prefix is not valid.</exception>
    public SpaceRequest RequestFor(string prefix)
    {
        if (_sort.Value is not (BySize or ByWrites))
            throw Wrong($"--sort must be {BySize} or {ByWrites}");
        if (_depth.IsGiven && _depth.Value is < 1 or > SpaceQuery.DepthMax)
            throw Wrong($"--depth must be between 1 and {SpaceQuery.DepthMax}");
        if (_limit.Value is < 1 or > SpaceQuery.LimitMax)
            throw Wrong($"--limit must be between 1 and {SpaceQuery.LimitMax}");
        if (_separator.Value.Length == 0)
            throw Wrong("--separator must not be empty");
        SpaceRequest request = new()
        {
            Prefix = ByteString.CopyFrom(RawText.Encode(prefix)),
            Separator = ByteString.CopyFrom(RawText.Encode(_separator.Value)),
            Depth = _depth.IsGiven ? (int)_depth.Value : AutomaticDepthMax,
            IsDepthAutomatic = !_depth.IsGiven,
            Limit = (int)_limit.Value,
        };
        return SpaceQuery.ProblemOf(request) is { } problem ? throw Wrong(problem) : request;
    }

    private static CommandException Wrong(string problem) => new(ExitCode.BadArguments, problem);
}
