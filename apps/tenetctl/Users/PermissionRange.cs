using Google.Protobuf;
using Tenet.CommandLine;
using Tenet.Ctl.Keys;
using Tenet.Protocol.Wire;

namespace Tenet.Ctl.Users;

/// <summary>The flags for permissions on more than one key.</summary>
/// <param name="flags">The flags of the command.</param>
/// <param name="verb">The verb for the help texts.</param>
internal sealed class PermissionRange(FlagSet flags, string verb)
{
    private const string OneOfBoth = "--from-key and --prefix flags are mutually exclusive";
    private readonly Flag<bool> _prefix = flags.Switch("prefix", false, $"{verb} a prefix permission");
    private readonly Flag<bool> _fromKey = flags.Switch("from-key", false, $"{verb} a permission of keys that are greater than or equal to the given key using byte compare");

    /// <summary>Gets the keys from the arguments: a key and an optional end.</summary>
    /// <exception cref="CommandException">Arguments and flags contradict each other.</exception>
    public (ByteString Key, ByteString End) Of(IReadOnlyList<string> arguments)
    {
        bool isOpen = arguments.Count == 1 || arguments[0].Length == 0;
        if (isOpen && _prefix.Value && _fromKey.Value)
            throw new CommandException(ExitCode.BadArguments, OneOfBoth);
        if (arguments is ["", { Length: > 0 }])
            throw new CommandException(ExitCode.BadArguments, "an empty key takes no endkey. Name the first key of the range");
        // A key cannot be empty, so an empty argument means all keys from the smallest one on.
        if (arguments[0].Length == 0)
            return (KeyRanges.Zero, _prefix.Value || _fromKey.Value ? KeyRanges.Zero : ByteString.Empty);
        if (!isOpen && (_prefix.Value || _fromKey.Value))
            throw new CommandException(ExitCode.BadArguments, $"unexpected endkey argument with --{(_prefix.Value ? _prefix.Name : _fromKey.Name)} flag");
        ByteString key = Bytes.Of(arguments[0]);
        ByteString end = !isOpen ? Bytes.Of(arguments[1])
            : _prefix.Value ? PrefixRange.EndOf(key)
            : _fromKey.Value ? KeyRanges.Zero
            : ByteString.Empty;
        return (key, end);
    }
}
