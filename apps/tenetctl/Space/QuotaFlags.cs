using Tenet.CommandLine;
using Tenet.Foundation.Text;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Ctl.Space;

/// <summary>The limits of <c>quota set</c>.</summary>
internal sealed class QuotaFlags(FlagSet flags)
{
    private readonly Flag<string> _bytes = flags.Text("bytes", "", "limit for the current versions of the keys, such as 500MiB or 2GB; 0 for none");
    private readonly Flag<long> _keys = flags.Integer("keys", 0, "limit for the number of keys; 0 for none");

    /// <exception cref="CommandException">No limit is given, or one is not valid.</exception>
    public void Check()
    {
        if (!_bytes.IsGiven && !_keys.IsGiven)
            throw Wrong("give --bytes, --keys or both");
        if (_bytes.IsGiven)
            _ = ReadBytes();
        if (_keys.Value < 0)
            throw Wrong("--keys must not be negative");
    }

    /// <summary>Replaces the limits that are given, and keeps the other.</summary>
    /// <exception cref="CommandException">No limit would be left.</exception>
    public PrefixQuota ApplyTo(PrefixQuota old)
    {
        PrefixQuota quota = new(old) { Bytes = _bytes.IsGiven ? ReadBytes() : old.Bytes, Keys = _keys.IsGiven ? _keys.Value : old.Keys };
        return quota is { Bytes: 0, Keys: 0 } ? throw Wrong("a quota needs a limit above 0; 'tenetctl quota delete' removes one") : quota;
    }

    private static CommandException Wrong(string problem) => new(ExitCode.BadArguments, problem);

    private long ReadBytes() =>
        ByteSizes.Parse(_bytes.Value) ?? throw Wrong($"--bytes {GoQuote.Text(_bytes.Value)} is no size: give bytes, or a number with a unit, such as 500MiB or 2GB");
}
