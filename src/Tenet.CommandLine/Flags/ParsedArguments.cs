namespace Tenet.CommandLine;

/// <summary>The arguments of a command line, without its flags.</summary>
/// <param name="Arguments">The arguments.</param>
/// <param name="BeforeDash">The number of arguments before <c>--</c>; null if there was none.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct ParsedArguments(IReadOnlyList<string> Arguments, int? BeforeDash);
