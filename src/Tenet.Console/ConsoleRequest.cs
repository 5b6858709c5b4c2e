namespace Tenet.WebConsole;

/// <summary>The parts of a request that the console needs.</summary>
/// <param name="Method">The HTTP method.</param>
/// <param name="Path">The decoded path.</param>
/// <param name="Host">The Host header.</param>
/// <param name="IsLocal">Whether the caller's address is a loopback address.</param>
internal readonly record struct ConsoleRequest(string Method, string Path, string Host, bool IsLocal)
{
    /// <summary>The query with its question mark; empty if there is none.</summary>
    public string Query { get; init; } = "";

    /// <summary>The Accept header.</summary>
    public string Accept { get; init; } = "";

    /// <summary>Whether the request has the header <see cref="ConsoleSite.Header"/>, which only the console's own page can send.</summary>
    public bool IsFromPage { get; init; }
}
