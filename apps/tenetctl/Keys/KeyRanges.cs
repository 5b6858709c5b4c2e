using Google.Protobuf;
using Tenet.CommandLine;
using Tenet.Protocol.Wire;

namespace Tenet.Ctl.Keys;

/// <summary>Creates key ranges from the flags of <c>get</c>, <c>del</c> and <c>watch</c>.</summary>
internal static class KeyRanges
{
    private const string BothFlags = "`--prefix` and `--from-key` cannot be set at the same time, choose one";
    private const string EndBesideFlag = "too many arguments, only accept one argument when `--prefix` or `--from-key` is set";

    /// <summary>The smallest possible key; as the end of a range it means no upper limit.</summary>
    public static readonly ByteString Zero = ByteString.CopyFrom(0);

    public static void CheckFlags(bool prefix, bool fromKey)
    {
        if (prefix && fromKey)
            throw new CommandException(ExitCode.BadArguments, BothFlags);
    }

    /// <summary>Gets the first key and the end of a range; an empty end means a single key.</summary>
    /// <exception cref="CommandException">The arguments and flags contradict each other.</exception>
    public static (ByteString Key, ByteString End) Of(IReadOnlyList<string> arguments, bool prefix, bool fromKey)
    {
        ByteString key = Bytes.Of(arguments[0]);
        if (arguments.Count > 1)
            return prefix || fromKey ? throw new CommandException(ExitCode.BadArguments, EndBesideFlag) : (key, Bytes.Of(arguments[1]));
        if (prefix)
            return key.IsEmpty ? (Zero, Zero) : (key, PrefixRange.EndOf(key));
        return fromKey ? (key.IsEmpty ? Zero : key, Zero) : (key, ByteString.Empty);
    }
}
